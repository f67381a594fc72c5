"""``bulletin import``: brings the history of a Slack workspace or a WhatsApp chat onto the board.

::

    model                       the channels and messages of an export, in any format
    slack, whatsapp             the readers, which yield them
    slack_coverage              finds content of a message that its post lacks
    json_list                   reads a large JSON file in bounded memory
    text_files                  finds the encoding of an export's file
    whatsapp_phrases            what WhatsApp itself writes into a chat
    whatsapp_authors            separates an entry's author from its text
    whatsapp_people             names authors and mentioned people, and keeps their phone numbers out
    whatsapp_members            who is still in the chat
    whatsapp_dates              the many spellings of a message's date and time
    names                       the names that authors and channels get on the board
    names_file                  parses the file of ``--names``
    phone_numbers               recognizes phone numbers in names; the neutral names that replace them
    plan, target, preview       what the import will write; what is on the board already; how both are shown
    rosters                     who gets a role in each channel
    conflicts                   the names that stop an import, and the lines that resolve them
    writer                      sends the plan through the control socket
    reset_links                 the links with which the authors choose their passwords

The whole export is read and checked before anything is written. Its posts wait in :mod:`bulletin.storage.import_spool`, so
that memory does not grow with them. The command is in :mod:`bulletin.cli.admin.imports`,
and the board's side in :mod:`bulletin.core.board.handlers.imports`.
"""
