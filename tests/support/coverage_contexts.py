"""Labels the measured lines with the test class that runs them, for ``python -m tools.mutants``."""

from coverage import Coverage
from twisted.trial.unittest import SynchronousTestCase


def label_contexts() -> None:
    run = SynchronousTestCase.run

    def labelled_run(case, result):
        Coverage.current().switch_context(case.id().rpartition(".")[0])
        run(case, result)

    SynchronousTestCase.run = labelled_run
