"""A company's board, with what joining, handles, profiles and links to posts need."""

import base64
import time

from benchmarks.features.site import DAY, GENERAL, USER, Site, each
from benchmarks.profile_photos import jpeg

HANDLE, LINKS, TASKS = "oncall", "links", "tasks"
EXCLUDING_SEARCH, PINNED_SEARCH = "report -friday -lunch -in:project-0", "is:pinned review"


class TeamSite(Site):
    def fill(self) -> None:
        super().fill()
        act, random, scale = self.act, self.random, self.scale
        self.colleagues = [user for user in self.people if user not in self.guests]
        self.posts = self._post_in(random.choices(self.channels, k=1000 * scale))
        for channel, seq in random.sample(self.posts, 10 * scale):
            act("pin", channel=channel, seq=seq)
        each(self._write_profile, self.people)
        for number in range(20 * scale - 1):
            act("set_handle", name=f"crew{number}", members=self.crew())
        act("set_handle", name=HANDLE, members=self.crew())
        for channel in LINKS, TASKS:
            act("channel", channel=channel)
            act("publish", channel=channel, message=self.text())
        self.tasks = "\n".join(f"- [ ] {self.text()[:30].replace('*', '')}" for _ in range(5 * scale))
        self.task_list = act("publish", channel=TASKS, message=self.tasks)["seq"]
        self.linked = random.sample(self.posts, 3 * scale)
        for channel, seq in self.linked:
            act("publish", random.choice(self.members), channel=LINKS, message=f"See #{channel}/{seq}")

    def _write_profile(self, user: str) -> None:
        away_until = time.time() + self.random.uniform(DAY, 30 * DAY)
        absence = {"away_until": away_until} if user in self.members else {}
        profile = {"about": self.text()[:60], "time_zone": "Europe/Lisbon", **absence}
        self.act("set_profile", user, photo=self.upload_photo(user), **profile)

    def upload_photo(self, user: str = USER) -> str:
        file, content = self.random.randbytes(16).hex(), jpeg()
        self.act(
            "upload", user, file=file, size=len(content), part=1, data=base64.b64encode(content).decode()
        )
        return file

    def crew(self) -> list[str]:
        return self.random.sample(self.colleagues, 10 * self.scale)

    def ensure_joining(self) -> None:
        self.act("set", channel=GENERAL, setting="para_todos", value=True)
        self.act("set", setting="adesao", value=True)

    def strangers_channel(self) -> str:
        """Return a new public channel that all members but the user have joined."""
        name, owner = f"club-{next(self._numbers)}", self.members[0]
        self.act("channel", owner, channel=name)
        self.act("set_roles", owner, space=name, members=[user for user in self.colleagues if user != owner])
        self._post_in([name] * 10 * self.scale)
        return name

    def mention_everywhere(self) -> None:
        """Mention the user in a tenth of the channels."""
        for channel in self.random.sample(self.channels, 3 * self.scale):
            self.act("publish", self.members[0], channel=channel, message=f"@{USER} {self.text()}")
