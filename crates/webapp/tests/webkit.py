"""A WebKitGTK window with a lasting profile: webkit.py PROFILE URL.

Each line of input is the JSON string of an async function's body, and is answered by a line with its result.
WebKitWebDriver cannot be used, because its browser is always private, and so has no file system.
"""

import json
import sys

import gi

gi.require_version("Gtk", "3.0")
gi.require_version("WebKit2", "4.1")
from gi.repository import GLib, Gtk, WebKit2

FEATURES = {"StorageAPI", "StorageAPIEstimate", "FileSystem", "FileSystemWritableStream", "AccessHandle"}

profile, url = sys.argv[1:]
data = WebKit2.WebsiteDataManager(base_data_directory=profile, base_cache_directory=f"{profile}/cache")
data.set_tls_errors_policy(WebKit2.TLSErrorsPolicy.IGNORE)
data.set_network_proxy_settings(WebKit2.NetworkProxyMode.NO_PROXY, None)
settings = WebKit2.Settings(hardware_acceleration_policy=WebKit2.HardwareAccelerationPolicy.NEVER)
features = WebKit2.Settings.get_all_features()
for feature in map(features.get, range(features.get_length())):
    if feature.get_identifier() in FEATURES:
        settings.set_feature_enabled(feature, True)
view = WebKit2.WebView(web_context=WebKit2.WebContext(website_data_manager=data), settings=settings)


def answer(_view, result):
    try:
        value = view.call_async_javascript_function_finish(result).to_json(0) or "null"
        print(f'{{"value": {value}}}', flush=True)
    except GLib.Error as error:
        print(json.dumps({"error": error.message}), flush=True)


def evaluate(*_):
    line = sys.stdin.readline()
    if line:
        view.call_async_javascript_function(json.loads(line), -1, None, None, None, None, answer)
    else:
        Gtk.main_quit()
    return bool(line)


Gtk.Window(default_width=390, default_height=800, child=view).show_all()
view.load_uri(url)
GLib.io_add_watch(sys.stdin, GLib.PRIORITY_DEFAULT, GLib.IO_IN | GLib.IO_HUP, evaluate)
Gtk.main()
