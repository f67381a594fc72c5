"""Turns the busy week's team into a company, for the picture of its sidebar."""

from base64 import b64encode
from colorsys import hsv_to_rgb
from io import BytesIO
from random import Random

from PIL import Image, ImageDraw

from tests.support.busy_week import ADMINISTRATOR, CHANNEL, OTHER_CHANNEL, PEOPLE, READER, BusyWeek

JOINED = {
    "backend": ["The export now runs in four minutes.", "I will review it after lunch."],
    "incidents": [],
    "releases": ["2.4 is on staging."],
}
"""The reader's other channels, with their unread posts."""
STARRED, PRIVATE, NOT_JOINED = "incidents", "hiring", ("marketing", "sales", "support")
PHOTO_PIXELS = 192


def draw_landscape(random: Random) -> bytes:
    """Return a JPEG of a sun over hills, which stands in for a portrait."""
    hue, side = random.random(), 4 * PHOTO_PIXELS

    def colour(shift: float, saturation: float, brightness: float) -> tuple[int, ...]:
        return tuple(round(255 * each) for each in hsv_to_rgb((hue + shift) % 1, saturation, brightness))

    picture = Image.new("RGB", (side, side), colour(0, 0.45, 0.95))
    draw = ImageDraw.Draw(picture)
    draw.circle((side * random.uniform(0.3, 0.7), side * 0.36), side * 0.15, "#fff6d8")
    for top, brightness in (0.45, 0.7), (0.58, 0.5), (0.74, 0.32):
        peak = side * random.uniform(0.1, 0.9)
        hill = [(peak - side, side * (top + 0.6)), (peak, side * top), (peak + side, side * (top + 0.6))]
        draw.polygon(hill, colour(0.08, 0.6, brightness))
    content = BytesIO()
    picture.resize((PHOTO_PIXELS, PHOTO_PIXELS)).save(content, "JPEG", quality=90)
    return content.getvalue()


def grow_into_company(week: BusyWeek) -> None:
    """Add joining, more channels, private conversations and photos."""
    act, random = week.act, Random(3)
    act(ADMINISTRATOR, "set", setting="name", value="Example Ltd")
    act(ADMINISTRATOR, "set", setting="policy", value="invite")
    for user in PEOPLE:
        file, content = random.randbytes(16).hex(), draw_landscape(random)
        act(user, "upload", file=file, size=len(content), part=1, data=b64encode(content).decode())
        act(user, "set_profile", photo=file)
    for channel in (*JOINED, *NOT_JOINED):
        act(ADMINISTRATOR, "channel", channel=channel)
    act(ADMINISTRATOR, "channel", channel=PRIVATE, private=True)
    for channel in (OTHER_CHANNEL, PRIVATE, *JOINED):
        act(ADMINISTRATOR, "set_roles", space=channel, members=[READER])
    act(ADMINISTRATOR, "set", setting="for_everybody", channel=CHANNEL, value=True)
    act(ADMINISTRATOR, "set", setting="joining", value=True)
    act(READER, "set", setting="canal_favorito", which=STARRED, value=True)
    for channel, texts in JOINED.items():
        for text in texts:
            week.say("gil", text, channel)
    seq = act("kai", "message", dst=READER, message="See you next week!")["seq"]
    act(READER, "set", setting="read", which="kai", value=seq)
    act("dora", "message", dst=READER, message="Welcome back! Do you have ten minutes today?")
