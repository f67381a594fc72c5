"""Tests of how exports from Slack are read."""

import json
import unicodedata

from bulletin.core.limits import FILE_NAME_BYTES_MAX
from tests.cli.admin.importer.case import USERS, ImportCase, said, ts, workspace
from tests.core.server.case import AWKWARD_CHANNEL
from tests.support.board_size import on_three_servers


def rich_text(*elements):
    return [{"type": "rich_text", "elements": [{"type": "rich_text_section", "elements": list(elements)}]}]


@on_three_servers
class SlackTests(ImportCase):
    def test_files_in_a_code_page_are_read_and_named_in_the_preview(self):
        text = "A reunião é amanhã"
        day = json.dumps([said(0, text)], ensure_ascii=False).encode("cp1252")
        names = self.write("names.txt", "Conceição = sao".encode("cp1252"))
        self.imports(self.zip(workspace() | {"turma/2023-11-14.json": day}), "--names", names)
        self.assertEqual([post["message"] for post in self.posts()], [text])
        for file in "names.txt", "turma/2023-11-14.json":
            self.assertRegex(self.err, f"Windows-1252.*{file}")
        self.assertNotIn("channels.json", self.err)

    def test_restricted_users_become_guests_of_the_channels_that_they_were_in(self):
        guests = [
            {"id": "U3", "name": "fabi", "is_restricted": True},
            {"id": "U4", "name": "gil", "is_restricted": True, "is_ultra_restricted": True},
        ]
        files = workspace(said(0, "oi"), said(1, "oi", "U3"), said(2, "tchau", "U4"))
        files["channels.json"][0]["members"] = ["U1", "U3"]
        self.imports(self.zip(files | {"users.json": USERS + guests}))
        self.assertEqual(
            [each["user"] for each in self.shown("author") if each.get("guest")], ["fabi", "gil"]
        )
        self.assertIn("invite-only", self.err)
        self.administer("set", setting="politica", value="convite")
        people = self.administer("people")["people"]
        self.assertEqual([each["name"] for each in people if each.get("guest")], ["fabi", "gil"])
        self.assertEqual(
            self.administer("settings", channel="turma")["settings"]["papel"], {"fabi": "membro"}
        )

    def switch_joining_on(self):
        self.administer("set", setting="politica", value="convite")
        self.administer("set", setting="adesao", value=True)

    def roster(self, channel):
        return self.administer("settings", channel=channel)["settings"]["papel"]

    def test_with_joining_people_are_in_the_channels_that_they_had_joined(self):
        self.switch_joining_on()
        gone = {"id": "U3", "name": "fabi", "deleted": True}
        files = workspace(said(0, "oi"), said(1, "tchau", "U2"), said(2, "oi", "U3"))
        files["channels.json"][0]["members"] = ["U1", "U3", "U9"]
        files["channels.json"].append({"id": "C2", "name": "todos", "is_general": True, "members": ["U1"]})
        self.imports(self.zip(files | {"users.json": [*USERS, gone]}))
        self.assertEqual((self.roster("turma"), self.roster("todos")), ({"dora.lima": "membro"}, {}))
        listed = self.administer("public_channels")["channels"]
        self.assertEqual([each["name"] for each in listed if each["for_everybody"]], ["todos"])

    def test_member_who_is_a_guest_on_the_board_gets_no_channel(self):
        self.token("bia")
        self.switch_joining_on()
        self.administer("set", setting="visitante", which="bia", value=True)
        files = workspace(said(0, "oi"), said(1, "oi", "U2"))
        files["channels.json"][0]["members"] = ["U1", "U2"]
        self.imports(self.zip(files), "--names", self.write("names.txt", "edu = bia"))
        self.assertEqual(self.roster("turma"), {"dora.lima": "membro"})

    def test_repeated_import_readmits_nobody_even_to_a_channel_without_posts(self):
        self.switch_joining_on()
        guest = {"id": "U3", "name": "fabi", "is_restricted": True}
        files = workspace(said(0, "oi"), said(1, "oi", "U3")) | {"users.json": [*USERS, guest]}
        files["channels.json"].append({"id": "C2", "name": "vazio"})
        for channel in files["channels.json"]:
            channel["members"] = ["U1", "U3"]
        self.imports(self.zip(files))
        for channel in "turma", "vazio":
            self.assertEqual(self.roster(channel).keys(), {"dora.lima", "fabi"})
            for user in self.roster(channel):
                self.administer("set", setting="papel", channel=channel, which=user, value=None)
        self.imports(self.zip(files))
        self.assertEqual((self.roster("turma"), self.roster("vazio")), ({}, {}))

    def test_text_is_converted_once_with_names_for_ids(self):
        mention = rich_text({"type": "user", "user_id": "U2"}, {"type": "text", "text": " oi"})
        alert = {"subtype": "bot_message", "username": "CI", "attachments": [{"text": "falhou <@U1>"}]}
        files = workspace(
            said(
                0,
                "<@U2> oi",
                blocks=mention,
                attachments=[{"text": "a preview", "from_url": "https://a.org"}],
            ),
            said(1, "", blocks=mention),
            said(2, "<#C1> &lt;3 ~não~ :heart_eyes: <https://example.org|aqui>\x1b"),
            said(3, "build", None, **alert),
            said(4, "oi", "U7", user_profile={"name": "convidada"}),
            said(5, "oi", "U8"),
        )
        self.imports(self.zip(files), "--names", self.write("names.txt", "Eduardo = dudu"))
        self.assertEqual(
            self.lines(),
            [
                *["dora.lima: @dudu oi"] * 2,
                "dora.lima: #turma <3 ~~não~~ 😍 [aqui](https://example.org)",
                "CI: build\nfalhou @dora.lima",
                "convidada: oi",
                "U8: oi",
            ],
        )
        self.assertEqual(self.omitted(), {"link_previews": 1})

    def test_short_code_within_a_word_is_an_emoji_only_where_rich_text_marks_it(self):
        def emoji(name, **fields):
            return {"type": "emoji", "name": name, **fields}

        def text(words):
            return {"type": "text", "text": words}

        thanks = rich_text(text("valeu"), emoji("tada"))
        url = "https://a.org/:100:"
        mixed = rich_text({"type": "link", "url": url}, text(" 1:100:2 a:b"), emoji("100"), text("c"))
        rare = rich_text(text("ok"), emoji("+1", skin_tone=3), emoji("festão", unicode="1f389"), emoji("sd6"))
        shared = {
            "is_share": True,
            "text": "valeu:tada:",
            "message_blocks": [{"message": {"blocks": thanks}}],
        }
        files = workspace(
            said(0, "valeu:tada:", blocks=thanks),
            said(1, f"<{url}> 1:100:2 a:b:100:c", blocks=mixed),
            said(2, "ok:+1::skin-tone-3::festão::sd6:", blocks=rare),
            said(3, "", attachments=[shared]),
            said(4, "valeu:tada:"),
        )
        self.imports(self.zip(files))
        self.assertEqual(
            self.texts(channel="turma"),
            ["valeu🎉", "https://a.org/:100%3A 1:100:2 a:b💯c", "ok👍🏼🎉:sd6:", "> valeu🎉", "valeu:tada:"],
        )
        self.assertEqual(self.omitted(), {})

    def test_links_mentions_and_code_are_those_that_slack_showed(self):
        def text(words, **style):
            return {"type": "text", "text": words, "style": style}

        group = {"type": "usergroup", "usergroup_id": "S1"}
        party = {"type": "emoji", "name": "tada", "style": {"bold": True}}
        files = workspace(
            said(0, 'ok\n    <@U2>veja <https://a.org/?q="a"|isto>, @edu `<@U1>`'),
            said(1, "re`build`", blocks=rich_text(text("re"), text("build", code=True))),
            said(2, "`a` <!subteam^S1|@profs>", blocks=rich_text(text("`a` "), group)),
            said(3, "*ok:tada:*", blocks=rich_text(text("ok", bold=True), party)),
            said(4, "oi", blocks=rich_text(text("oi pessoal"))),
        )
        self.imports(self.zip(files))
        first = "ok\n@edu veja [isto](https://a.org/?q=%22a%22), @\u2060edu `@dora.lima`"
        self.assertEqual(
            self.texts(channel="turma"), [first, "re```build```", "‵a‵ @profs", "*ok🎉*", "oi pessoal"]
        )
        self.assertEqual(self.omitted(), {})

    def test_alt_text_describes_a_picture(self):
        texts = "Um gráfico\x00\nde notas", "a.png", "é" * 2000, "Ausente"
        pictures = [{"id": f"F{n}", "name": "a.png", "alt_txt": text} for n, text in enumerate(texts)]
        export = self.zip(
            workspace(said(0, "", files=pictures)) | {f"__uploads/F{n}/a.png": b"png" for n in range(3)}
        )
        longest = "é" * ((FILE_NAME_BYTES_MAX - len("a.png")) // 2)
        self.imports(export, "--channel", "fotos")
        [post] = self.posts("fotos")
        self.assertEqual(
            [file.get("descricao") for file in post["arquivos"]], ["Um gráfico de notas", None, longest]
        )
        self.assertIn("a.png: Ausente", post["message"])

    def test_tables_are_kept_wherever_they_are(self):
        table = {"type": "table", "rows": [[{"type": "raw_text", "text": text} for text in ("Item A", "12")]]}
        blocks = [*rich_text({"type": "text", "text": "oi"}), table]
        forwarded = {"is_share": True, "text": "oi"}
        files = workspace(
            said(0, "oi", attachments=[{"fallback": "[no preview available]", "blocks": [table]}]),
            said(1, "oi", blocks=blocks),
            said(2, "oi", blocks=blocks, bot_id="B1"),
            said(3, "", attachments=[forwarded | {"blocks": blocks}]),
            said(4, "", attachments=[forwarded | {"message_blocks": [{"message": {"blocks": blocks}}]}]),
        )
        self.imports(self.zip(files))
        self.assertEqual(
            self.texts(channel="turma"),
            ["oi\n| Item A | 12 |\n| --- | --- |"] * 3 + ["> oi\n> Item A | 12"] * 2,
        )
        self.assertEqual(self.omitted(), {})

    def test_content_that_is_not_imported_is_counted(self):
        files = workspace(
            said(0, "oi", blocks=[{"type": "call", "call_id": "R1"}]),
            said(1, "oi", blocks=rich_text({"type": "text", "text": "olá pessoal"})),
            said(2, "oi", attachments=[{"title": "Notas", "future": ["a prova mudou"]}]),
            said(3, "oi", future={"text": "prova"}),
            said(4, "oi", pinned_to=["C1"], blocks=[{"type": "divider"}], client_msg_id="a-1"),
        )
        self.imports(self.zip(files | {"canvases.json": [{"title": "Plano"}], "__uploads/F9/a.pdf": b"pdf"}))
        self.assertEqual(self.omitted(), {"unknown_content": 4, "canvases": 1, "unnamed_files": 1})

    def test_only_blocks_that_show_something_count_as_lost(self):
        for block, lost in (
            ({"type": "call", "call_id": "R1"}, 1),
            (rich_text({"type": "future"})[0], 1),
            ({"type": "divider"}, 0),
            (rich_text({"type": "text", "text": ""})[0], 0),
        ):
            export = self.zip(workspace(said(0, "oi", blocks=[block])))
            self.assertEqual(self.run_import(export, "--dry-run"), 0, self.err)
            self.assertEqual(self.omitted().get("unknown_content", 0), lost, block)

    def test_texts_name_a_renamed_channel_by_its_new_name(self):
        export = self.zip(workspace(said(0, "<#C1|turma>")))
        self.imports(export, "--names", self.write("names.txt", "#turma = antiga"))
        self.imports(export, "--channel", "outra")
        for channel in ("antiga", "outra"):
            self.assertEqual(self.texts(channel=channel), [f"#{channel}"])

    def test_forwarded_message_is_quoted(self):
        forwarded = {
            "is_share": True,
            "author_name": "Eduardo",
            "text": "prova\n<@U1>",
            "files": [{"name": "a.pdf"}],
        }
        attachments = [forwarded]
        self.imports(
            self.zip(
                workspace(said(0, "vejam", attachments=attachments), said(1, "", attachments=attachments))
            )
        )
        quote = "> Eduardo\n> prova\n> @dora.lima\n> a.pdf"
        self.assertEqual(self.texts(channel="turma"), [f"vejam\n{quote}", quote])

    def test_whole_channel_is_sorted_and_threads_span_days(self):
        files = workspace(
            said(9, "resposta", thread_ts=ts(1), subtype="thread_broadcast"),
            said(0, "This message was deleted.", subtype="tombstone"),
            said(5, "órfã", thread_ts=ts(0), reactions=[{"name": "party_parrot", "users": ["U2"]}]),
            said(6, "entrou", subtype="channel_join"),
            said(7, " "),
        )
        files["turma/2023-11-15.json"] = [
            said(1, "pergunta", thread_ts=ts(1)),
            files["turma/2023-11-14.json"][0],
        ]
        self.imports(self.zip(files))
        threads = [(post["message"], post.get("responde")) for post in self.posts()]
        self.assertEqual(threads, [("pergunta", None), ("órfã", None), ("resposta", 1)])
        self.assertEqual(
            self.omitted(), {"notices": 2, "empty_messages": 1, "reactions": 1, "thread_links": 1}
        )

    def test_direct_conversations_and_unlisted_folders_are_left_out_and_counted(self):
        files = workspace(said(0, "oi"))
        files["channels.json"] += [
            {"id": "C2", "name": "trio", "is_mpim": True},
            {"id": "C3", "name": "vazio"},
        ]
        files |= {"mpims.json": [{"name": "notas"}], "dms.json": [{"id": "D1"}]}
        files |= {
            f"{name}/2023-11-14.json": [said(0, "segredo", "U9")] for name in ("trio", "notas", "D1", "outro")
        }
        self.imports(self.zip(files))
        self.assertEqual(self.omitted(), {"private_conversations": 3, "unlisted_folders": 1})
        self.assertEqual(self.done("channels")["channels"], ["geral", AWKWARD_CHANNEL, "turma", "vazio"])
        self.assertNotIn("U9", self.done("users")["users"])

    def test_addresses_of_files_are_never_posted(self):
        address = "https://files.slack.com/files-pri/T1-F1/a.pdf?t=SECRET"
        files = workspace(
            said(0, "", files=[{"name": "a.pdf", "url_private": address}, {"mode": "hidden_by_limit"}]),
            said(1, "<https://acme.slack.com/files/U1/SECRET/b.pdf|b.pdf>", file={"name": "b.pdf"}),
            said(2, f"veja <{address}> e https://cdn.example.org/c?t=xoxe-SECRET"),
            said(3, "", bot_id="B1", attachments=[{"image_url": address}]),
            said(4, "<https://slack-imgs.com/?url=https%3A%2F%2Ffiles.slack.com%2Fa%3Ft%3Dxoxe-SECRET>"),
            said(5, "", files=[{"id": "F1", "title": address}]),
        )
        self.imports(self.zip(files | {"__uploads/F1/a.pdf": b"pdf"}))
        self.assertEqual(self.texts(channel="turma"), ["a.pdf", "b.pdf", "veja […] e […]", *["[…]"] * 3])
        self.assertEqual(self.omitted(), {"missing_files": 3})

    def test_unpacked_and_repacked_exports_give_the_same_posts(self):
        files = {
            "users.json": USERS,
            "channels.json": [{"id": "C1", "name": "reunião"}],
            "reunião/2023-11-14.json": [said(0, "olá")],
            "arquivo/2023-11-14.json": [said(1, "of no listed channel")],
        }
        on_a_mac = {f"Acme/{unicodedata.normalize('NFD', path)}": content for path, content in files.items()}
        on_a_mac |= {"__MACOSX/Acme/._channels.json": b"\0", "Acme/.DS_Store": b"\0"}
        on_windows = {
            path.replace("/", "\\"): json.dumps(content, indent=1).replace("\n", "\r\n").encode("utf-16")
            for path, content in files.items()
        }
        for path, content in files.items():
            self.write(f"folder/{path}", "\ufeff" + json.dumps(content))
        unflagged = self.zip(
            {path.replace("ã", "??"): content for path, content in files.items()}, "slack.zip"
        )
        unflagged.write_bytes(unflagged.read_bytes().replace(b"reuni??o", "reunião".encode()))
        garbled = {path.encode().decode("cp850"): content for path, content in files.items()}
        exports = (
            self.zip(garbled, "unpacked-on-windows.zip"),
            self.zip(on_a_mac, "mac.zip"),
            self.zip(on_windows, "windows.zip"),
            self.folder / "folder",
            unflagged,
        )
        for number, export in enumerate(exports):
            self.imports(export, "--channel", f"c{number}")
            self.assertEqual(self.lines(f"c{number}"), ["dora.lima: olá"], export)

    def test_thread_without_its_first_post_stays_one_thread(self):
        replies = (said(10 + number, "r", thread_ts=ts(number % 3)) for number in range(7))
        self.imports(
            self.zip(workspace(said(0, "", subtype="tombstone", hidden=True), said(1, ""), *replies))
        )
        self.assertEqual([post.get("responde", 0) for post in self.posts()], [0, 0, 0, 1, 2, 3, 1])

    def test_bots_and_deactivated_users_keep_their_posts_but_are_no_members(self):
        ana = {"user": "ana", "token": self.token("ana")}
        users = [USERS[0], USERS[1] | {"deleted": True}, {"id": "U3", "name": "app", "is_bot": True}]
        users.append({"id": "U4", "name": "antiga", "deleted": True})
        posts = [said(n, "oi", user) for n, user in enumerate(("U1", "U2", "U3", "U4", "USLACKBOT"))]
        files = workspace(*posts, said(9, "oi", None, username="CI")) | {"users.json": users}
        files["channels.json"][0]["members"] = ["U1", "U2", "U3", "U4"]
        export = self.zip(files)
        names = self.write("names.txt", "antiga = ana")
        for links in (self.folder / "first.csv", self.folder / "again.csv"):
            self.imports(export, "--private", "--links", links, "--names", names)
            self.assertEqual(
                [row.split(",")[0] for row in links.read_text("utf-8-sig").split()], ["dora.lima"]
            )
        removed = {person["name"] for person in self.done("people")["people"] if person["removed"]}
        self.assertEqual((removed, len(self.posts(**ana))), ({"edu", "app", "Slackbot", "CI"}, 6))

    def test_external_file_keeps_its_link_unless_that_is_slacks_own(self):
        urls = "https://docs.example.org/d/1", "https://acme.slack.com/docs/T1/F1", "https://a.org/?t=xoxe-1"
        files = [{"name": "Plano", "is_external": True, "url_private": url} for url in urls]
        self.imports(self.zip(workspace(*(said(n, "", files=[file]) for n, file in enumerate(files)))))
        self.assertEqual(self.texts(channel="turma"), [f"[Plano]({urls[0]})", "Plano", "Plano"])

    def test_markup_reads_as_slack_showed_it(self):
        shown = {
            "<http://setup.py|setup.py> <http://a.org/|a.org>": "setup.py a.org",
            "<mailto:a@b.org|a@b.org> <mailto:a@b.org> <tel:1155550100|11 5555-0100>": (
                "a@b.org a@b.org 11 5555-0100"
            ),
            "<https://a.org|a.org> <http://www.a.org/b|www.a.org/b>": "[a.org](https://a.org) www.a.org/b",
            "<http://evil.example|bank.example>": "bank.example (http://evil.example)",
            "<@USLACKBOT> <#C1|> <!subteam^S1|@profs> <!here|here>": "@Slackbot #turma @profs @here",
            "*~a~* _~b~_ (~c~) (~5 min) (~9 min)": "*~~a~~* _~~b~~_ (~~c~~) (~5 min) (~9 min)",
            "<https://a.org/a_~b~_c> my_~tmp~_file": "https://a.org/a_~b~_c my_~tmp~_file",
            "ela:\n&gt;&gt;&gt; um\ndois": "ela:\n> um\n> dois",
        }
        bold = rich_text({"type": "link", "url": "http://a.py", "text": "a.py", "style": {"bold": True}})
        self.imports(
            self.zip(workspace(*map(said, range(len(shown)), shown, strict=True), said(9, "", blocks=bold)))
        )
        self.assertEqual(self.texts(channel="turma"), [*shown.values(), "*a.py*"])
