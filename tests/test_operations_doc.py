"""Checks the operator's docs and the Prometheus alerts against each other, and against the metrics in the code."""

import re
from pathlib import Path

from ruamel.yaml import YAML
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.errors import Code

ROOT = Path(__file__).parent.parent
PACKAGE = ROOT / "bulletin"
MONITORING_PAGE = ROOT / "docs/operating/monitoring.md"
METRICS_PAGE = ROOT / "docs/reference/metrics.md"
ALERTS = ROOT / "deploy/prometheus/alerts.yml"


class OperationsTests(SynchronousTestCase):
    def test_metrics_named_in_docs_and_alerts_exist(self):
        code = "".join(path.read_text() for path in PACKAGE.rglob("*.py"))
        defined = {
            f"bulletin_{name}"
            for name in re.findall(r'(?:gauge|counter|_sample|\.samples|\n +)\(\s*f?"([a-z_{}]+)"', code)
        }
        defined |= {f"bulletin_{prefix}_{{name}}_total" for prefix in re.findall(r'counters\("(\w+)"', code)}
        text = "".join(path.read_text() for path in (MONITORING_PAGE, METRICS_PAGE, ALERTS))
        named = set(re.findall(r"\bbulletin_[a-z_]+\b", text))
        named = {name.removesuffix("_bucket") for name in named}
        patterns = [re.sub(r"\\{\w+\\}", "[a-z]+", re.escape(name)) for name in defined]
        unknown = {name for name in named if not any(re.fullmatch(one, name) for one in patterns)}
        self.assertEqual(unknown, set())
        self.assertGreater(len(named), 10)

    def rules(self):
        (group,) = YAML(typ="safe").load(ALERTS.read_text())["groups"]
        return {rule["alert"]: rule["expr"] for rule in group["rules"]}

    def test_monitoring_page_lists_every_alert(self):
        listed = re.findall(r"^\| `(Bulletin\w+)` \|", MONITORING_PAGE.read_text(), re.MULTILINE)
        self.assertEqual(listed, [*self.rules()])

    def test_every_finding_of_the_shared_checks_has_one_alert(self):
        code = "".join(path.read_text() for path in (PACKAGE / "monitoring/checks").glob("*.py"))
        alerted = "|".join(re.findall(r'bulletin_problem{code=~?"([^"]*)"', ALERTS.read_text()))
        self.assertCountEqual(alerted.split("|"), {*re.findall(r'Finding\(\s*"(\w+)"', code)})

    def test_every_retryable_error_raises_an_alert(self):
        """Password lockouts are exempt. The broker's and the server's counter must both be covered."""
        expression = self.rules()["BulletinClientsRefused"]
        for codes in re.findall(r'code=~"([^"]*)"', expression):
            self.assertEqual(
                {*codes.split("|")},
                {
                    code.value.code
                    for code in Code
                    if code.value.retry_after is not None and code is not Code.TOO_MANY_TRIES
                },
            )
        for metric in ("bulletin_broker_refused_total", "bulletin_server_refused_total"):
            self.assertIn(metric + "{code=~", expression)
