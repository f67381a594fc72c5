"""Links to posts show those posts, on a phone."""

from tests.browser.base import SAVE_NOW, STORED, BrowserCase

PASSWORD = "segredo1"
PLAN = "We freeze on Tuesday, ship on Thursday, and look back on Friday"
EXCERPTS = "return [...document.querySelectorAll('.linked .excerpt')].map((each) => each.textContent)"
IS_LINE_IN_VIEW = """return document.querySelector('.new').getBoundingClientRect().top
    >= document.getElementById('scroller').getBoundingClientRect().top"""


class LinkPreviewTests(BrowserCase):
    def test_previews_keep_the_new_posts_in_view_and_end_with_their_posts(self):
        tokens = {
            user: self.page.write("login", user=user, password=PASSWORD)["token"] for user in ("ana", "bia")
        }

        def act(operation, user="bia", **fields):
            return self.page.write(operation, user=user, token=tokens[user], **fields)

        for channel in "plans", "geral":
            act("channel", channel=channel)
        for text in PLAN, "Second", "Third":
            act("publish", channel="plans", message=text)
        act("publish", channel="geral", message="An old post")
        act("set", user="ana", setting="read", which="geral", value=1)
        for text in "#plans/1 #plans/1 #plans/2 #plans/3", "#plans/99", *["See #plans/1"] * 5:
            act("publish", channel="geral", message=text)

        ana = self.person("ana", language="en", size=(360, 700))
        ana.log_in_with_password(PASSWORD, "/#geral")
        ana.expect(lambda: ana.run(EXCERPTS)).to_equal([PLAN, "Second", *[PLAN] * 5])
        ana.expect(lambda: ana.run(IS_LINE_IN_VIEW)).to_remain(True)
        self.check_screen(ana, "link-previews")
        ana.run(SAVE_NOW)
        ana.expect(lambda: ana.run(STORED)).not_to_contain(PLAN)

        act("delete", channel="plans", seq=1)
        ana.expect(lambda: ana.run(EXCERPTS)).to_equal(["Second"])
        act("set", setting="private", channel="plans", value=True)
        ana.expect(lambda: ana.run(EXCERPTS)).to_equal([])
