<?xml version="1.0" encoding="UTF-8"?>
<rss version="2.0" xmlns:atom="http://www.w3.org/2005/Atom" xmlns:dc="http://purl.org/dc/elements/1.1/"><channel>
<title>{{ page.name }}</title>
<link>{{ base }}</link>
<description>{{ ourspace_protocol::feed::clean::line(page.rules, 1000).unwrap_or_default() }}</description>
<atom:link rel="self" type="application/rss+xml" href="{{ base }}feed.xml"/>
{% for post in page.posts %}<item>{% if let Some(title) = post.item.title %}<title>{{ title }}</title>{% endif %}
<link>{{ base }}#{{ post.item.id }}</link>
<guid isPermaLink="false">{{ self::uri(post) }}</guid>
<dc:creator>{{ self::author(page, post) }}</dc:creator>
<pubDate>{{ self::rfc822(*post.item.date) }}</pubDate>
<description>{{ self::body(base, post, None) }}</description></item>
{% endfor %}</channel></rss>
