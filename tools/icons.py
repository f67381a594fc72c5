"""Render the page's home screen icons from icon.svg: ``python -m tools.icons``."""

import base64
from pathlib import Path

from bulletin.roles import web
from tests.browser.driver import Person

PAGE = Path(web.__file__).parent / "page"

SQUARE_STYLE = "svg { background: #27695a } rect { rx: 0 }"
"""Removes the rounded corners, because iOS and Android add their own."""

ICONS = (
    ("icon-192.png", 192, ""),
    ("icon-512.png", 512, ""),
    ("icon-180.png", 180, SQUARE_STYLE),
    ("icon-maskable.png", 512, SQUARE_STYLE + "path { transform: scale(0.8); transform-origin: center }"),
)


def main():
    renderer = Person(None, "icons")
    command = renderer.driver.execute_cdp_cmd
    command("Emulation.setDefaultBackgroundColorOverride", {"color": {"r": 0, "g": 0, "b": 0, "a": 0}})
    picture = (PAGE / "icon.svg").read_text()
    for name, size, style in ICONS:
        renderer.set_viewport(size, size)
        html = f"<!doctype html><style>body {{ margin: 0 }} svg {{ display: block }} {style}</style>{picture}"
        renderer.driver.get("data:text/html;base64," + base64.b64encode(html.encode()).decode())
        (PAGE / name).write_bytes(base64.b64decode(command("Page.captureScreenshot", {})["data"]))
    renderer.quit()


if __name__ == "__main__":
    main()
