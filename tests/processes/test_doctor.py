"""The rows of ``doctor_table`` that only a server's probes can find."""

from tests.processes.doctor_table import DoctorCase


class ProbeTests(DoctorCase):
    def test_idle_board_is_not_well_without_its_stores_or_at_a_limit(self):
        self.try_faults("etcd", "s3", codes={"etcd", "files_unavailable", "limit"})
