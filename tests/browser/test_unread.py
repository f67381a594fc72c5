"""Reading in a real layout. ``unit/reading.test.js`` has the rules that need no browser."""

from selenium.webdriver.common.keys import Keys

from tests.browser.base import BrowserCase
from tests.browser.page_contents import IN_VIEW


class UnreadTests(BrowserCase):
    def setUp(self):
        super().setUp()
        self.bia = {
            "user": "bia",
            "token": self.page.write("login", user="bia", password="segredos")["token"],
        }
        for name in ("geral", "avisos"):
            self.page.write("channel", **self.bia, channel=name)
        self.page.write("set", **self.bia, channel="avisos", setting="anuncios", value=True)
        self.publish("avisos", range(1, 9))
        self.ana = self.person("ana")
        self.ana.log_in("/#geral")
        self.addCleanup(lambda: self.assertEqual(self.ana.console_errors(), []))

    def publish(self, channel, numbers):
        for number in numbers:
            self.page.write("publish", **self.bia, channel=channel, message=f"n{number}")

    def unread(self, address):
        script = "return document.querySelector(`#lists [href='${arguments[0]}'] .count:not([hidden])`)?.textContent"
        return int(self.ana.run(script, address) or 0)

    def wait_for_unread(self, address, least, most=None):
        self.ana.wait_until(lambda: least <= self.unread(address) <= (most or least), f"{least} unread")

    def wait_for_view(self, text):
        self.ana.wait_until(lambda: text in self.ana.run(IN_VIEW), f"{text} in view")

    def resize(self, width, height):
        self.ana.set_viewport(width, height)
        self.wait_for_frame()

    def wait_for_frame(self):
        self.ana.driver.execute_async_script(
            "requestAnimationFrame(() => requestAnimationFrame(arguments[0]))"
        )

    def go(self, address):
        self.ana.run("location.hash = arguments[0]", address)

    def test_link_and_scrolling_skip_nothing(self):
        self.page.write("channel", **self.bia, channel="prova")
        self.publish("prova", range(1, 261))
        self.wait_for_unread("#prova", 260)
        self.go("#prova")
        self.wait_for_view("n1")
        self.wait_for_unread("#prova", 220, 259)
        ana, before = self.ana, self.unread("#prova")
        self.go("#prova/250")
        self.wait_for_view("n250")
        button, posts = ana.find("#newest.up").rect, ana.find("#scroller").rect
        self.assertGreaterEqual(button["y"] + 1, posts["y"] + posts["height"])
        self.ana.expect(lambda: self.unread("#prova")).to_remain(before)
        ana.find("#newest").click()
        self.wait_for_view(f"n{261 - before}")

        # One script, since the page may already be loading the next posts.
        last = ana.run("""scroller.scrollTop = 1e6;
            return Number([...scroller.querySelectorAll('.post')].at(-1).dataset.key.split(' ')[1])""")
        ana.wait_until(lambda: ana.post_numbers()[-1] > last, "the next page")
        ana.expect(lambda: ana.run(IN_VIEW)).to_contain(f"n{last}")
        ana.send_posts("cheguei")
        self.wait_for_view("cheguei")
        ana.find("#newest.up")
        ana.expect(lambda: self.unread("#prova") > 100).to_remain(True)
        ana.find("#text").send_keys(Keys.ESCAPE)
        self.wait_for_unread("#prova", 0)

    def test_mention_is_read_only_when_its_text_was_seen(self):
        ana, lines = self.ana, "\n".join(f"line {number}" for number in range(10))
        self.page.write("channel", **self.bia, channel="prova")
        self.publish("prova", [f"1 @ana look\n{lines}", *range(2, 61)])
        self.wait_for_unread("#prova", 60)
        self.go("#prova/50")
        self.wait_for_view("n50")
        ana.find("#text").send_keys(Keys.ESCAPE)
        self.wait_for_unread("#prova", 1)
        ana.expect(lambda: ana.post_numbers()[0]).to_equal(1)
        scroll = "scroller.scrollTop += list.querySelector('.post').getBoundingClientRect()[arguments[0]] - arguments[1]"
        ana.run(scroll, "bottom", ana.find("#scroller").rect["y"] + 30)
        self.wait_for_frame()
        ana.expect(lambda: self.unread("#prova")).to_remain(1)
        ana.find("#newest.up").click()
        self.wait_for_unread("#prova", 0)

        self.page.write("channel", **self.bia, channel="alta")
        self.check_channel_opens_at_the_name("geral", "1 " + "word " * 3000 + "@ana look " + "word " * 3000)
        # This post is taller than the screen, but too short to be folded.
        self.check_channel_opens_at_the_name("alta", "1 " + "line\n" * 60 + "@ana look")
        self.check_mention_in_a_wide_table_is_read_only_when_its_column_was_seen()

    def check_channel_opens_at_the_name(self, channel, text):
        self.publish(channel, [text])
        self.wait_for_unread(f"#{channel}", 1)
        self.go(f"#{channel}")
        self.wait_for_unread(f"#{channel}", 0)
        name = "const { top } = list.querySelector('mark').getBoundingClientRect();"
        self.ana.expect(lambda: self.ana.run(f"{name} return top > 0 && top < innerHeight")).to_equal(True)

    def check_mention_in_a_wide_table_is_read_only_when_its_column_was_seen(self):
        ana, cells = self.ana, [f"column{number}" for number in range(40)]
        rows = ([*cells, "who"], ["---"] * 41, [*cells, "@ana"])
        self.page.write("channel", **self.bia, channel="tabela")
        self.publish("tabela", ["1\n" + "\n".join(f"| {' | '.join(row)} |" for row in rows)])
        self.wait_for_unread("#tabela", 1)
        self.go("#tabela")
        ana.find(".table mark")
        ana.expect(lambda: self.unread("#tabela")).to_remain(1)
        ana.run("list.querySelector('.table').scrollLeft = 1e6")
        self.wait_for_unread("#tabela", 0)

    def test_each_reply_chain_has_its_own_draft(self):
        ana = self.ana

        def enter(address, numbers, draft):
            self.go(address)
            ana.wait_until(lambda: ana.post_numbers() == numbers, address)
            ana.expect_value("#text").to_equal(draft)

        self.publish("geral", (1, 2))
        self.page.write("publish", **self.bia, channel="geral", message="n3", reply=1)
        enter("#geral", [1, 2, 3], "")
        ana.find("#text").send_keys("no canal")
        enter("#geral/1/replies", [1, 3], "")
        ana.find("#text").send_keys("na primeira")
        enter("#geral/2/replies", [2], "")
        enter("#geral/3/replies", [1, 3], "na primeira")
        ana.find("#text").send_keys(Keys.ENTER)
        ana.wait_until(lambda: ana.post_numbers() == [1, 3, 4], "the reply")
        enter("#geral", [1, 2, 3, 4], "no canal")

    def test_newcomer_starts_at_five_announcements_and_rotating_keeps_the_place(self):
        self.wait_for_unread("#avisos", 5)
        self.publish("avisos", (f"{number} {'palavra ' * 40}" for number in range(9, 30)))
        self.resize(390, 780)
        self.ana.expect_text("#elsewhere").to_equal("26")
        self.go("#avisos")
        self.wait_for_view("n4")
        self.ana.run(
            "document.querySelector(`[data-key='post 20']`).scrollIntoView(); scroller.scrollTop += 50"
        )
        self.wait_for_frame()
        top = self.ana.run(IN_VIEW)[0]
        for size in ((760, 390), (390, 780)):
            self.resize(*size)
            self.ana.expect(lambda: self.ana.run(IN_VIEW)[0]).to_remain(top)
            self.assertGreater(self.unread("#avisos"), 0)
        self.check_list_follows_behind_a_growing_draft()

    def check_list_follows_behind_a_growing_draft(self):
        self.go("#geral")
        self.ana.expect_text("#title").to_equal("#geral")
        self.ana.wait_until_idle()
        self.publish("geral", range(40))
        self.wait_for_view("n39")
        for text in ("uma frase comum. " * 8, "a"):
            self.ana.find("#text").send_keys(text)
            self.wait_for_frame()
        self.publish("geral", [373])
        self.wait_for_view("n373")
        self.ana.run("""
            const text = document.getElementById('text');
            const type = (value) => Object.assign(text, { value }).dispatchEvent(new Event('input'));
            type('');
            new MutationObserver(() => type('linha\\n'.repeat(6))).observe(list, { childList: true });
        """)
        self.wait_for_frame()
        for number in (374, 375):
            self.publish("geral", [number])
            self.wait_for_view(f"n{number}")

    def search(self, text):
        self.ana.find("#search-open").click()
        self.ana.find("#search-text").clear()
        self.ana.find("#search-text").send_keys(text, Keys.ENTER)
        self.ana.wait_until(lambda: text in self.ana.find("#found .exact .preview").text, "the result")

    def test_covered_conversation_reads_nothing(self):
        self.page.write("channel", **self.bia, channel="prova")
        self.publish("prova", range(271, 331))
        self.publish("geral", [6])
        self.resize(390, 780)
        for number, cover, link in (
            (7, lambda: self.ana.find("#menu").click(), "#lists [href='#prova']"),
            (8, lambda: self.search("n330"), "#found .exact .preview"),
        ):
            self.go("#geral")
            self.wait_for_view(f"n{number - 1}")
            self.wait_for_unread("#geral", 0)
            cover()
            self.publish("geral", [number])
            self.wait_for_view(f"n{number}")
            self.ana.find(link).click()
            self.ana.wait_until(lambda: self.ana.find_all("[href='#prova'][aria-current]"), "the channel")
            self.ana.expect(lambda: self.unread("#geral")).to_remain(1)
        self.check_search_result_wins_over_posts_that_came_meanwhile()

    def check_search_result_wins_over_posts_that_came_meanwhile(self):
        self.wait_for_view("n330")
        self.ana.find("#text").send_keys(Keys.ESCAPE)
        self.wait_for_unread("#prova", 0)
        self.search("n290")
        self.publish("prova", range(331, 371))
        self.wait_for_view("n370")
        self.ana.find("#found .exact .preview").click()
        self.wait_for_view("n290")
        self.publish("prova", [371])
        self.wait_for_unread("#prova", 41)
        self.ana.expect(lambda: self.ana.run(IN_VIEW)).to_contain("n290")
        self.ana.expect(lambda: self.ana.run("return location.hash")).to_equal("#prova/20")
        self.ana.send_posts("obrigada")
        self.ana.wait_until(lambda: self.ana.run("return location.hash") == "#prova", "the channel's address")


class SeenByTests(BrowserCase):
    def test_newcomer_has_the_last_announcements_unread_and_the_teacher_sees_who_has_read(self):
        write = self.page.write
        prof, *_ = (
            {"user": user, "token": write("login", user=user, password="segredos")["token"]}
            for user in ("prof", "ana", "bia", "caio")
        )
        write("channel", **prof, channel="geral")
        write("create_space", **prof, space="7A", members=["bia"])
        for number in range(8):
            write("publish", **prof, channel="7A", message=f"@todos aviso {number}")
        ana, teacher = (self.person(name, size=(360, 740)) for name in ("ana", "prof"))
        ana.log_in_with_password("segredos", "/#geral")
        write("set_roles", **prof, space="7A", members=["ana"])
        write("publish", **prof, channel="7A", message="A prova é na sexta.")
        write("set_roles", **prof, space="7A", members=["caio"])
        count = "return document.querySelector(`#lists [href='#7A'] .count:not([hidden])`)?.textContent"
        ana.wait_until(lambda: ana.run(count) == "6", "six unread announcements")
        ana.run("location.hash = '#7A'")
        ana.wait_until(lambda: "leu" in ana.find("#only-reads").text, "the notice")
        self.check_screen(ana, "read-receipts-notice")
        ana.wait_until(lambda: ana.run(count) is None, "everything read")
        ana.driver.refresh()  # saves the position at once

        teacher.log_in_with_password("segredos", "/#7A")
        teacher.wait_until(lambda: write("seen_by", **prof, channel="7A", seq=9)["seen"], "ana's position")
        teacher.press_action(teacher.find(".post:last-child"), "seenBy")
        teacher.expect_text("#seen-by strong").to_contain("1 de 2")
        listed = [
            teacher.find(f"#seen-by-{kind} .person").get_attribute("data-user")
            for kind in ("unseen", "later")
        ]
        self.assertEqual(listed, ["bia", "caio"])
        self.check_screen(teacher, "seen-by")
