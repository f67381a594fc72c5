"""Code shared by services and commands: the service base class, options, signals and shutdown.

::

    service, process                      the base class of roles; running one under twistd
    daemon, reservations                  several daemons in one directory; ports and paths for them
    twistd_options, log_file              checks of twistd's own options; a log file that can be rotated
    shutdown, systemd                     the exit status; notifications for systemd
    options, option_types, key_options    the option parser; value types; the encryption options
    web_options                           the options for the public address, the setup and Web Push
    exposure                              telling this machine's programs who can reach a role
    option_groups                         the headings of a long list of options
    help_text, errors                     the layout of ``--help``; usage errors
    text_input, escape                    decoding users' text; escaping control characters
    short_codes                           emoji short codes
    private_files, linux_only             the files of tokens and keys; what servers say on other systems
    clock, environment                    the system's clocks; variables and the user's language
    version, version_order                the installed version; comparing versions
    allocator, media_types                tuning malloc; guessing an attachment's type
    garbage_collector                     short collection pauses in a server
    http_proxy                            the environment's proxy for outgoing requests
    log_context                           a patch that makes Twisted dispatch socket events faster
"""
