"""An example of every reply."""

from attrs import evolve

from bulletin.core.board.access.grants import GrantKind
from bulletin.core.board.access.links import LinkKind
from bulletin.core.board.model import Poll
from bulletin.core.board.reading.history import HistoryPage
from bulletin.core.operations import replies
from bulletin.core.operations.accounts import Account, AccountList
from bulletin.core.operations.anonymous import AskerRevealed
from bulletin.core.operations.bots import Bot, BotList, Updates
from bulletin.core.operations.channel_replies import MentionReport, ReplyCounts, Unread, UnreadChannels
from bulletin.core.operations.consequences import Consequences
from bulletin.core.operations.contact import ContactChecked, ContactPreview, Unsupervised
from bulletin.core.operations.directory import (
    ClassListColumn,
    ClassListEntry,
    ClassListGroup,
    ClassListRead,
    Partners,
    PeopleFound,
    Profile,
)
from bulletin.core.operations.email import EmailShown
from bulletin.core.operations.erasure import UserData, UserPosts
from bulletin.core.operations.feed import Changes, Delivery
from bulletin.core.operations.files import Attachment
from bulletin.core.operations.handles import HandleShown
from bulletin.core.operations.home import Home, Question, QuestionChannel
from bulletin.core.operations.imports import ImportProgress
from bulletin.core.operations.later_replies import Later, SavedItem, SavedPage, Scheduled, ScheduledPost
from bulletin.core.operations.logins import Grant, GrantList, Lockout, LockoutList, LoginExtended
from bulletin.core.operations.mail import MailState, MailStatus
from bulletin.core.operations.people_replies import (
    About,
    GroupOpened,
    GuestTerms,
    Link,
    LinkChecked,
    LinkCreated,
    LinkList,
    People,
    Person,
    PostsDeleted,
)
from bulletin.core.operations.periods import PeriodPreview
from bulletin.core.operations.public_channels import PublicChannel, PublicChannelList
from bulletin.core.operations.push import PushKey, PushTested
from bulletin.core.operations.receipts import SeenBy
from bulletin.core.operations.removal import RemovalPreview, UsableInvitation
from bulletin.core.operations.replies import (
    Amended,
    ChannelCreated,
    ChannelNames,
    FileRead,
    LoggedIn,
    Noted,
    PieceStored,
    Posted,
    PublishedPage,
    Receipt,
    SettingsShown,
    UserNames,
    Webhook,
    WebhookCreated,
    WebhookList,
)
from bulletin.core.operations.reports import Report, ReportAudience, Reported, ReportList
from bulletin.core.operations.space_replies import (
    MovePreview,
    RolesChanged,
    Space,
    SpaceChannelAdded,
    SpaceEntered,
    SpaceList,
    SpaceMembers,
)
from bulletin.core.operations.sso import ProviderChecked, ProviderShown, SsoResult, UnlinkedAccounts
from bulletin.core.operations.teachers import TeacherList, TeacherOrOwner
from bulletin.core.operations.threads import ThreadList, ThreadSummary
from bulletin.core.operations.traffic import AccountTraffic, BusiestAccounts
from bulletin.core.operations.trash import TrashedItem, TrashList
from bulletin.core.operations.warnings import BoardWarning, WarningList
from tests.core.wire.sample_posts import INBOX, post, published

RECEIPT = Receipt(7, 2, bytes(range(32)))
EXAMPLES = {
    LoggedIn: LoggedIn(True),
    UserNames: UserNames(("ana", "bia")),
    ChannelCreated: ChannelCreated(False),
    ChannelNames: ChannelNames(("geral", "segredo"), more=True, seqs=(7, None)),
    Posted: Posted("k:1", 5, RECEIPT),
    PublishedPage: HistoryPage((post(), post(INBOX)), more=True),
    Amended: Amended(5),
    PieceStored: PieceStored(2),
    FileRead: FileRead("plano.pdf", "application/pdf", 3, ("AAAA",), more=False),
    Noted: Noted(),
    LoginExtended: LoginExtended(is_renewable=True),
    WebhookCreated: WebhookCreated("0f" * 16),
    WebhookList: WebhookList(
        (Webhook("0f" * 16, "geral", "alertas", "ana", 1.5), Webhook("1e" * 16, "", "antigo", "", 2.5)),
        protected=("0f" * 16,),
    ),
    SettingsShown: SettingsShown({"topico": "Avisos", "papel": {"ana": "dono"}}),
    About: About("Turma 5", "convite", has_administrator=True),
    People: People(
        (Person("ana", "Profa. Ana", True, True, False, 0.0), Person("bia", "", False, False, True, 1.5))
    ),
    LinkCreated: LinkCreated("0f" * 16),
    LinkChecked: LinkChecked(LinkKind.RESET, "bia", 1.5),
    ImportProgress: ImportProgress({"antiga": "0f"}, {"antiga": 3}, ("dora", "edu"), ("edu",)),
    TeacherList: TeacherList((TeacherOrOwner("ana", "Ana", True, ("Cálculo",)),), more=True),
    PublicChannelList: PublicChannelList(
        (PublicChannel("geral", True, True, False, "Geral", "Avisos", 3),), more=True
    ),
    HandleShown: HandleShown(("ana", "bia"), True),
    LinkList: LinkList((Link("0f" * 16, LinkKind.INVITE, "", "ana", 1.5),)),
    ReplyCounts: ReplyCounts({12: 3}),
    Changes: Changes(
        "ab:7", ("ana", None), is_complete=True, deliveries=(Delivery(({"event": "account"},), (0,)),)
    ),
    UnreadChannels: UnreadChannels((Unread("geral", 89, (7, 12)),)),
    GroupOpened: GroupOpened("grupo-0f1e2d3c4b5a", existing=False),
    PostsDeleted: PostsDeleted(3, more=True),
    AccountList: AccountList(
        (Account(Person("bia", "Bia", True, False, False, 0.0), claim="a1", owned_spaces=("7A",)),)
    ),
    UserData: UserData(({"setting": "apelido", "user": "bia", "value": "Bia"},), ("apelido", "bia", "")),
    UserPosts: UserPosts((published(post()),), more=True, cursor=2**60),
    ThreadList: ThreadList(
        (
            evolve(
                published(post()),
                resolved=True,
                poll=Poll("Quando?", ("hoje", "nunca"), True, (1, 1), 1, (("bia", (1, 2)),)),
            ),
        ),
        more=True,
        threads=(ThreadSummary(5, 2, 9, ("bia",), is_answered=True),),
    ),
    Home: Home(
        (Question(published(post()), ThreadSummary(5, 0, 0, (), False, 5), 1.5),),
        (),
        (published(post()),),
        (QuestionChannel("geral", ("ana",), True, 1, False),),
        False,
        True,
    ),
    Updates: Updates((), "ab-12", more=True, was_reset=True),
    AskerRevealed: AskerRevealed("ana"),
    Reported: Reported(to_moderators=False),
    ReportAudience: ReportAudience(True, ("ana",), more=True),
    ReportList: ReportList(
        (Report(9, 8, 2.0, "ana", "", False, "", 0, True, "robo", "bia", False, 1.0, "oi"),)
    ),
    BotList: BotList((Bot("robo", "ana", is_revoked=True),)),
    ContactChecked: ContactChecked(False, True),
    ContactPreview: ContactPreview(2, (Unsupervised("7a", "7º A", True, 30, True, False, True),)),
    RemovalPreview: RemovalPreview(
        (Webhook("0a", "geral", "ci", "bia", 1.0),),
        (UsableInvitation("0b", "7a", "7º A", 2.0, GuestTerms(("7a",), 3.0), "ana"),),
        has_code=True,
        bots=("robo",),
        ownerless_channels=("diario",),
        ownerless_spaces=("7º A",),
    ),
    BusiestAccounts: BusiestAccounts((AccountTraffic("robo", 4, 3, 200, 1),)),
    GrantList: GrantList((Grant("0a", GrantKind.WEBHOOK, "ci", "geral", 1.0, 0.0),)),
    EmailShown: EmailShown("ana@example.org", "pt", True, False, True, False, True, True),
    MailStatus: MailStatus(MailState.ON, "s1", "mail.example.org:587", addresses=3),
    WarningList: WarningList((BoardWarning("disk_space", ("server1",)),)),
    LockoutList: LockoutList((Lockout("ana", 2),), 1),
    SsoResult: SsoResult(False, user="ra1", display_name="Ana", is_name_fixed=True, obstacle="name_taken"),
    ProviderShown: ProviderShown("https://login.example.edu", "board", "Escola", is_required=True),
    ProviderChecked: ProviderChecked(False, "It is down."),
    UnlinkedAccounts: UnlinkedAccounts(("ana",), "bia", more=True),
    PushKey: PushKey("BAAA"),
    PushTested: PushTested(410, "gone"),
    SpaceEntered: SpaceEntered("calc", ("calc", "calc-duvidas"), existing=True),
    SpaceChannelAdded: SpaceChannelAdded("calc-lab"),
    RolesChanged: RolesChanged(2),
    SpaceList: SpaceList((Space("calc", "Cálculo", ("calc",), False, 2, "owner", "ana"),), more=True),
    SpaceMembers: SpaceMembers(("ana",), (), ("robo",), ("robo",), ("bia",), {"ana": "Ana"}),
    TrashList: TrashList(
        (TrashedItem("calc", "", True, "", ("calc",), 2, 9, 0, "ana", 2e9, 3e9, True, False, 1e9, 7),)
    ),
    Consequences: Consequences(True, True, 9, 2, ("eva",), ("gil",)),
    PeriodPreview: PeriodPreview(1.8e9, 12, 5000),
    MovePreview: MovePreview(("ana",), ("bia",)),
    PeopleFound: PeopleFound((Profile("ana", "Ana", True, False, False, 0.0),), True, ("ana",), 3, 0, 1),
    ClassListRead: ClassListRead(
        (ClassListEntry("Ana", (), partial=True, groups=(0,), role="owner"),),
        (),
        groups=(ClassListGroup("Perfil", "", 1, False, True),),
        name_columns=(ClassListColumn("Nom", "Dupont", True),),
    ),
    Scheduled: Scheduled(7, 2e9),
    Later: Later(
        (
            ScheduledPost(
                7, "geral", "", "oi", 2e9, True, "UTC", 1, (Attachment("a" * 32, "a.txt", "text/plain"),)
            ),
            ScheduledPost(
                9, "", "ana", "oi", 2e9, about=SavedItem("geral", "", 1, 8), is_stopped=True, problem="muted"
            ),
        ),
        (SavedItem("geral", "", 1, 8),),
    ),
    SavedPage: SavedPage((SavedItem("", "ana", 1, 8),), more=True),
    SeenBy: SeenBy(1, ("ana",), ("bia",)),
    Partners: Partners(("ana",)),
    MentionReport: MentionReport(("ana",), ("bia",), ("caio",), all_denied=True),
}
RESULTS = {name: EXAMPLES[result] for name, result in replies.RESULTS.items()}
