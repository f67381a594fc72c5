"""Web Push from end to end: a real Firefox subscribes at a push service on loopback, and its page is then closed.

Never switch push on in Chromium: it would subscribe at Google.
"""

import json
import tempfile
import time
from pathlib import Path

from selenium import webdriver
from selenium.webdriver.common.keys import Keys
from twisted.trial.unittest import SynchronousTestCase

from tests.browser.base import BrowserCase
from tests.browser.driver import WAIT_TIMEOUT_SECONDS, WebRole
from tests.browser.firefox_push_service import DELIVERED, FirefoxPushService
from tests.browser.other_browsers import FirefoxPerson
from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.waiting import until
from tests.support.optional import FIREFOX, GECKODRIVER, skip_reason

ALERTS = "[...Services.wm.getEnumerator('alert:alert')].filter((alert) => !alert.closed)"
"""Firefox's own notification windows, for scripts with the browser's privileges."""

QUOTA_CHECKS = """
    const { PushService } = ChromeUtils.importESModule('resource://gre/modules/PushService.sys.mjs');
    return PushService._updateQuotaTimeouts.size;
"""
"""Counts the pushes for which Firefox has yet to check that a notification is visible."""

DROP_SUBSCRIPTIONS = """
    const { PushService } = ChromeUtils.importESModule('resource://gre/modules/PushService.sys.mjs');
    PushService.dropUnexpiredRegistrations();
"""
"""Does what Firefox does when its push service has forgotten the browser."""

FIREFOX_QUOTA = 16
LATE_SECONDS = 21
OUTDATED = ["BulletInBoard", "A late message has already been read, or is no longer available."]


class PushPerson(FirefoxPerson):
    def __init__(self, page, name, service):
        self.preferences = service.preferences()
        super().__init__(page, name, "en-US")

    def start_browser(self, language):
        options = webdriver.FirefoxOptions()
        options.binary_location = FIREFOX.path
        options.add_argument("-headless")
        for name, value in {"intl.accept_languages": language, **self.preferences}.items():
            options.set_preference(name, value)
        service = webdriver.FirefoxService(GECKODRIVER.path, service_args=["--allow-system-access"])
        return webdriver.Firefox(options, service)

    def run_privileged(self, script):
        with self.driver.context(self.driver.CONTEXT_CHROME):
            return self.run(script)

    def notifications(self):
        """Return the title and the text of each notification on the screen."""
        labels = "['alertTitleLabel', 'alertTextLabel'].map((id) => alert.document.getElementById(id)).map((label) => label?.value || label?.textContent)"
        shown = self.run_privileged(f"return {ALERTS}.map((alert) => {labels})")
        return [[(text or "").translate({0x2068: None, 0x2069: None}) for text in texts] for texts in shown]

    def wait_for_notifications(self, *expected):
        until(
            lambda: self.notifications() == list(expected), lambda: f"{expected}, not {self.notifications()}"
        )

    def click_notification(self):
        self.run_privileged(f"{ALERTS}[0].onAlertClick()")

    def switch_is_on(self):
        return self.menu_entry("#push-switch").get_attribute("aria-checked") == "true"


class FirefoxPushTests(SynchronousTestCase):
    skip = skip_reason(FIREFOX, GECKODRIVER)
    timeout = 300

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-push-")
        self.addCleanup(folder.cleanup)
        self.service = FirefoxPushService()
        self.addCleanup(self.service.close)
        board = ProcessCluster(Path(folder.name), servers=1)
        self.addCleanup(board.destroy)
        board.servers[0].command += ["--push-origins", self.service.origin]
        self.page = WebRole(board)
        board.start()
        self.ana = PushPerson(self.page, "ana", self.service)
        self.addCleanup(self.ana.quit)

    def wait_for_delivery(self):
        self.assertEqual(self.service.acknowledgements.get(timeout=WAIT_TIMEOUT_SECONDS), DELIVERED)

    def choose_password(self):
        self.ana.menu_entry("#password").click()
        self.ana.find("#question input[type=password]")
        for field in self.ana.find_all("#question input[type=password]"):
            field.send_keys("um segredo")
        field.send_keys(Keys.ENTER)
        self.ana.wait_until_gone("#question")

    def switch_push_on(self):
        ana = self.ana
        ana.log_in()
        ana.wait_until(lambda: "password" in ana.menu_entry("#push-hint").text, "told to choose a password")
        self.choose_password()
        ana.wait_until(
            lambda: ana.menu_entry("#push-switch").get_attribute("aria-disabled") == "false", "the switch"
        )
        ana.menu_entry("#push-switch").click()
        ana.wait_until(ana.switch_is_on, "a subscription")

    def test_subscription_survives_many_pushes_that_were_read_while_the_device_slept(self):
        ana, channels = self.ana, [f"sala{number}" for number in range(FIREFOX_QUOTA + 1)]
        self.page.write("login", user="bia")
        for channel in channels:
            self.page.write("channel", channel=channel)
        self.switch_push_on()
        (device,) = self.service.devices.values()
        ana.driver.get("about:blank")
        device.is_asleep = True
        for channel in channels:
            self.page.write("publish", user="bia", channel=channel, message="@ana")
        late_at = time.time() + LATE_SECONDS
        until(lambda: len(device.bodies) == len(channels), "all pushes wait at the service")
        token = self.page.write("login", user="ana", password="um segredo")["token"]
        for channel in channels:
            self.page.write("set", user="ana", token=token, setting="lido", which=channel, value=1)
        until(lambda: time.time() > late_at, "the pushes are late")

        device.wake_up()
        for _ in channels:
            self.wait_for_delivery()
        until(lambda: not ana.run_privileged(QUOTA_CHECKS), "Firefox has applied its quota")
        self.page.write("message", user="bia", dst="ana", message="psiu")
        until(lambda: len(self.service.requests) > len(channels), "the next push")
        self.assertEqual(list(self.service.devices.values()), [device])
        ana.wait_for_notifications(["bia", "psiu"])

        device.receive(device.bodies[0])
        ana.wait_for_notifications(["bia", "psiu"], OUTDATED)
        self.page.write("message", user="bia", dst="ana", message="ei")
        ana.wait_for_notifications(["bia", "ei"])
        self.check_dropped_subscription_is_replaced_while_the_page_is_closed()

    def check_dropped_subscription_is_replaced_while_the_page_is_closed(self):
        self.service.devices.clear()
        self.ana.run_privileged(DROP_SUBSCRIPTIONS)
        until(lambda: self.service.devices, "a new subscription")
        self.page.write("message", user="bia", dst="ana", message="de novo")
        self.ana.wait_for_notifications(["bia", "de novo"])

    def test_closed_page_is_notified_once_and_a_click_opens_the_post(self):
        ana = self.ana
        self.page.write("login", user="bia")
        self.page.write("channel", channel="sala três")
        self.switch_push_on()
        ana.menu_entry("#push-test").click()
        self.wait_for_delivery()
        ana.wait_for_notifications(["BulletInBoard", "Notifications work on this device."])
        ana.click_notification()
        ana.wait_for_notifications()
        (device,) = self.service.devices.values()

        ana.driver.get("about:blank")
        for text in ("para todos", "Olá, @ana 👋"):
            self.page.write("publish", user="bia", channel="sala três", message=text)
        self.wait_for_delivery()
        ana.wait_for_notifications(["bia · #sala três", "Olá, @ana 👋"])
        blank = ana.driver.current_window_handle
        ana.click_notification()
        (opened,) = until(lambda: set(ana.driver.window_handles) - {blank}, "a new tab")
        ana.driver.switch_to.window(opened)
        # The tab starts blank, and Firefox returns null for a script whose document is unloaded meanwhile.
        ana.wait_until(lambda: ana.run("return location.protocol") == "http:", "the board's page")
        ana.wait_for_posts(["Olá, @ana 👋"])
        first_url = ana.run("return performance.getEntriesByType('navigation')[0].name")
        self.assertEqual(first_url, f"{self.page.address}/#sala%20tr%C3%AAs/2")

        # Retries whose first attempts had arrived after all. The test that follows shows when they have been handled.
        trial, mention = device.bodies
        for body in (mention, mention, trial):
            device.receive(body)
            self.wait_for_delivery()
        test = ["BulletInBoard", "Notifications work on this device."]
        until(lambda: test in ana.notifications(), "the test")
        self.assertLessEqual(ana.notifications().count(["bia · #sala três", "Olá, @ana 👋"]), 1)

        self.assertTrue(ana.switch_is_on())
        ana.menu_entry("#leave").click()
        ana.find("#login-name")
        until(lambda: not self.service.devices, "logging out ends the subscription")
        self.assertNotIn(f"subscriber {self.page.address}/", ana.run("return caches.keys()"))


class ChromiumWorkerTests(BrowserCase):
    """The developer tools hand pushes to the worker, so this needs no subscription."""

    def push(self, seq, posted_at):
        data = {"user": "ana", "seq": seq, "clock": seq, "time": posted_at}
        pushed = {
            "title": "bia",
            "body": str(seq),
            "tag": "#geral",
            "navigate": f"/#geral/{seq}",
            "data": data,
        }
        message = {
            "origin": self.page.address,
            "registrationId": "0",
            "data": json.dumps({"notification": pushed}),
        }
        self.ana.driver.execute_cdp_cmd("ServiceWorker.deliverPushMessage", message)

    def lock_while_showing(self):
        """Chromium loses a notification if `getNotifications` runs during its `showNotification`."""
        script = """{
            const show = registration.showNotification.bind(registration);
            registration.showNotification = (...all) => navigator.locks.request('shown', () => show(...all));
            caches.open('locking');
        }"""
        command = self.ana.driver.execute_cdp_cmd
        command("ServiceWorker.startWorker", {"scopeURL": f"{self.page.address}/"})
        worker = self.ana.wait_until(
            lambda: [
                target["targetId"]
                for target in command("Target.getTargets", {})["targetInfos"]
                if target["url"] == f"{self.page.address}/worker.js"
            ],
            "the worker",
        )[0]
        session = command("Target.attachToTarget", {"targetId": worker})
        message = json.dumps({"id": 1, "method": "Runtime.evaluate", "params": {"expression": script}})
        command("Target.sendMessageToTarget", session | {"message": message})
        self.ana.wait_until(lambda: self.ana.run("return caches.has('locking')"), "the lock")

    def wait_for_bodies(self, *expected):
        script = """return navigator.serviceWorker.ready
            .then((registration) => navigator.locks.request('shown', () => registration.getNotifications()))
            .then((shown) => shown.map(({ body }) => body).sort())"""
        self.ana.wait_until(lambda: self.ana.run(script) == list(expected), expected)

    def test_outdated_push_shows_a_notice_until_the_next_post_or_visit(self):
        for channel in ("geral", "festa"):
            self.page.write("channel", channel=channel)
        ana = self.ana = self.person("ana", language="en-US", full_browser=True)
        ana.log_in("/#festa")
        permission = {"permissions": ["notifications"], "origin": self.page.address}
        ana.driver.execute_cdp_cmd("Browser.grantPermissions", permission)
        ana.driver.execute_cdp_cmd("ServiceWorker.enable", {})
        ana.run("navigator.serviceWorker.register('worker.js', { scope: './' })")
        ana.run("return import('./basics/storage.js').then(({ local }) => local.set('push', 'ana'))")
        self.wait_for_bodies()
        self.lock_while_showing()
        for seq in (1, 3):
            self.push(seq, time.time() + self.timeout)  # never late, however slow the machine
            self.wait_for_bodies(str(seq))
            self.push(seq + 1, 0)  # the board doesn't have this post
            self.wait_for_bodies(str(seq), OUTDATED[1])
        ana.driver.refresh()
        self.wait_for_bodies("3")
        ana.find("#channels [href='#geral']").click()
        self.wait_for_bodies()
