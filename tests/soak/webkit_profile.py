"""WebKitGTK with a profile on disk, which its WebDriver does not offer.

Usage: webkit_profile.py FOLDER WIDTH URL. Each input line is a script as a JSON string, and each
output line is its result as JSON. A finished download appears as FOLDER/download.
"""
import json
import os
import sys

import gi

gi.require_version("Gtk", "3.0")
gi.require_version("WebKit2", "4.1")
from gi.repository import GLib, Gtk, WebKit2

folder, width, url = sys.argv[1:]


def on_download(_context, download):
    partial = f"{folder}/partial"
    download.connect("decide-destination", lambda *_: download.set_destination(partial) or True)
    download.connect("finished", lambda _: os.rename(partial, f"{folder}/download"))


def on_result(_view, result):
    try:
        text = view.evaluate_javascript_finish(result).to_json(0)
    except GLib.Error:
        text = None  # The page is not ready, so the caller tries again.
    print(text or "null", flush=True)


def on_input(*_):
    line = sys.stdin.readline()
    if line:
        view.evaluate_javascript(json.loads(line), -1, None, None, None, on_result)
    else:
        window.destroy()
        GLib.timeout_add_seconds(2, Gtk.main_quit)  # WebKit saves the profile asynchronously.
    return bool(line)


data = WebKit2.WebsiteDataManager(base_data_directory=folder, base_cache_directory=folder)
context = WebKit2.WebContext.new_with_website_data_manager(data)
context.connect("download-started", on_download)
view = WebKit2.WebView.new_with_context(context)
window = Gtk.Window(default_width=int(width), default_height=800, child=view)
window.show_all()
view.load_uri(url)
GLib.io_add_watch(sys.stdin, GLib.PRIORITY_DEFAULT, GLib.IO_IN | GLib.IO_HUP, on_input)
Gtk.main()
