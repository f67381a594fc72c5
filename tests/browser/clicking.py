"""Clicks an element in Chromium, even if the page moves it while the pointer is on its way."""

from pathlib import Path

from selenium.webdriver.remote.command import Command

from tests.browser.chromium import shortcut_for
from tests.equipment.torture.waiting import until

TIMEOUT_SECONDS = 60

GUARD = Path(__file__).with_name("injected").joinpath("click-guard.js").read_text()

AIM = """
    const [element] = arguments;
    window.removeClickGuard = guardClick(element);
    if (document.hidden || element.matches('option')) return null;
    const before = JSON.stringify(element.getBoundingClientRect());
    await new Promise(requestAnimationFrame);
    const box = element.getBoundingClientRect();
    if (element.getClientRects().length !== 1 || JSON.stringify(box) !== before) return null;
    const [x, y] = [box.x + box.width / 2, box.y + box.height / 2].map(Math.floor);
    const isOnTop = (height) => element.contains(document.elementFromPoint(x, height));
    return [box.top + 1, y, box.bottom - 1].every(isOnTop) ? { x, y } : null;
"""
"""Guards the next click. Returns the middle of the element, if that is at rest, uncovered and in view."""

HAS_MISSED = "return window.removeClickGuard?.()"
"""The guard is gone if the click has loaded another page."""


def click(element):
    """Click an element, and repeat the click if it missed. The page sees only the one that hit."""
    with shortcut_for(element.parent):
        until(lambda: _try_click(element), "a click that hits its element", TIMEOUT_SECONDS)


def _try_click(element):
    driver = element.parent
    point = driver.execute_script(GUARD + AIM, element)
    try:
        _press_and_release(element, point)
    finally:
        has_missed = driver.execute_script(HAS_MISSED)
    return not has_missed


def _press_and_release(element, point):
    """ChromeDriver prepares a click with a dozen large scripts, which a known point makes unnecessary."""
    driver = element.parent
    if point is None:
        driver.execute(Command.CLICK_ELEMENT, {"id": element.id})
        return
    driver.execute_cdp_cmd("Input.dispatchMouseEvent", {"type": "mouseMoved", **point})
    for type_ in "mousePressed", "mouseReleased":
        event = {"type": type_, "button": "left", "clickCount": 1, **point}
        driver.execute_cdp_cmd("Input.dispatchMouseEvent", event)
