<?xml version="1.0" encoding="UTF-8"?>
<rss version="2.0" xmlns:atom="http://www.w3.org/2005/Atom"{% if v.site.mirror.is_some() %} xmlns:ourspace="urn:ourspace:feed:1"{% endif %}><channel>
<title>{{ v.site_title() }}</title>
<link>{{ v.link("") }}</link>
<description>{{ v.description() }}</description>
<atom:link rel="self" type="application/rss+xml" href="{{ v.url() }}"/>
{% for (url, item) in entries %}<item>{% if let Some(title) = item.title %}<title>{{ title }}</title>{% endif %}
<link>{{ url }}</link>
<guid isPermaLink="false">ourspace:{{ v.site.account }}/{{ item.id }}</guid>
<pubDate>{{ Self::date(item) }}</pubDate>
{% for tag in item.labels.tags %}<category>{{ tag }}</category>{% endfor %}
{% if let Some(one) = Self::enclosure(item) %}<enclosure url="{{ v.feed(one.file.path) }}" length="{{ one.file.size }}" type="{{ one.file.mime }}"/>{% endif %}
<description>{{ self.content(url, item)? }}</description></item>
{% endfor %}</channel></rss>
