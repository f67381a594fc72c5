"""Tests what ``spaces`` says about the teachers of classes, and its predictions for a departure."""

from twisted.trial.unittest import SynchronousTestCase

from tests.core.server.access.school_case import SchoolCase, write
from tests.generated.board import OPERATOR, CheckedBoard
from tests.generated.script import founding


class StaffingTests(SchoolCase):
    def setUp(self):
        super().setUp()
        self.restrict("professores")

    def listed(self, field="name", **selection):
        spaces = self.board.do("root", "spaces", all=True, **selection)["spaces"]
        return {each["name"]: each[field] for each in spaces if each.get(field)}

    def depending_on(self, *users, **selection):
        return list(self.listed(depending_on=list(users), **selection))

    def test_only_administrators_list_a_persons_spaces(self):
        self.assertEqual(self.listed("role", member="ana"), {"7a": "member", "clube": "owner"})
        self.expect("sem_permissao", write("spaces", "prof", all=True, member="ana"))
        self.assertEqual(self.board.do("bia", "spaces", names=["7a"], depending_on=["prof"])["spaces"], [])

    def test_predicted_class_lacks_a_teacher_afterwards(self):
        self.assertEqual(self.listed("teachers"), {"7a": ["prof"], "7b": ["root"]})
        self.assertEqual(self.depending_on("prof", "ana"), ["7a"])
        self.board.set("root", "banido", which="prof")
        self.assertEqual(list(self.listed("lacks_teacher")), ["7a"])
        self.assertEqual(list(self.listed("read_only")), ["7a", "clube"])
        self.assertEqual(self.depending_on("moni"), [])
        self.assertEqual(list(self.listed(needing_teacher=True)), ["7a"])
        self.board.set("root", "arquivado", channel="7a")
        self.assertEqual(self.listed(needing_teacher=True), {})

    def test_trash_says_which_class_would_return_without_a_teacher(self):
        self.board.do("prof", "create_space", space="6a")
        self.board.set("root", "arquivado", channel="6a", whole_space=True)
        for space in "6a", "7a", "7b", "clube":
            self.board.do("root", "trash", channel=space, whole_space=True)
        self.board.set("root", "banido", which="prof")
        items = self.board.do("root", "list_trash")["items"]
        self.assertEqual([each["name"] for each in items if each.get("needs_teacher")], ["7a"])
        for each in items:
            self.board.do("root", "restore", channel=each["name"])
        self.assertEqual(list(self.listed(needing_teacher=True)), ["7a"])

    def test_batch_is_judged_as_a_whole(self):
        self.board.set("root", "convida", which="moni")
        self.assertEqual(self.depending_on("prof"), [])
        self.assertEqual(self.depending_on("prof", "moni"), ["7a"])

    def test_older_class_depends_on_its_creator_even_outside_the_roster(self):
        self.board.set("root", "convida", which="ana")
        self.board.do("root", "set_roles", space="clube", owners=["prof"], remove=["ana"])
        self.assertEqual(self.listed("approval")["clube"], "creator")
        self.assertEqual(self.depending_on("ana"), ["clube"])
        self.assertEqual(self.depending_on("ana", names=["clube"]), [])
        self.board.set("root", "aprovado", channel="clube")
        self.assertEqual(self.depending_on("ana"), [])

    def test_archived_classes_and_teams_need_no_warning(self):
        self.board.set("root", "arquivado", channel="7b")
        self.assertEqual(self.depending_on("prof", "root"), ["7a"])
        self.restrict("todos")
        self.assertEqual(self.depending_on("prof"), [])


class OlderClassTests(SynchronousTestCase):
    """Ana became a teacher after she had created her class. Bia is a pupil with a space of her own."""

    def start(self):
        self.board = board = CheckedBoard()
        founding(board)
        board.do("ana", "create_space", space="7a", members=["bia", "caio"])
        board.do("bia", "create_space", space="clube", members=["ana", "caio"])
        board.set("root", "convida", which="ana")
        board.do("root", "set", setting="finalidade", value="escola")

    def expect_needing_teacher(self, *names):
        spaces = self.board.do("root", "spaces", all=True, needing_teacher=True)["spaces"]
        self.assertEqual(tuple(each["name"] for each in spaces), names)
        self.board.check()

    def test_removal_keeps_only_the_teachers_approval(self):
        self.start()
        for user in "ana", "bia":
            self.board.set("root", "banido", which=user)
        self.expect_needing_teacher("7a")

    def test_erasure_keeps_it_even_in_the_trash(self):
        self.start()
        self.board.do("ana", "trash", channel="7a", whole_space=True)
        self.board.do(OPERATOR, "erase_user", which="ana")
        self.board.do("root", "restore", channel="7a")
        self.expect_needing_teacher("7a")

    def test_undoing_an_appointment_approves_nothing(self):
        self.start()
        for value in True, None:
            self.board.do("root", "set", setting="convida", which="bia", value=value)
        self.expect_needing_teacher()
