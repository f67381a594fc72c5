"""Does once, in the fork server of :mod:`tests.equipment.torture.forked`, what every twistd command would do at its start."""

import mimetypes

from twisted.application.service import IServiceMaker
from twisted.plugin import getPlugins

from bulletin.cli.catalogue import ADMIN_ENTRIES, CLIENT_ENTRIES
from bulletin.cli.parser import load_command
from bulletin.roles.supervisor.fork import import_all

for entry in (*ADMIN_ENTRIES, *CLIENT_ENTRIES):
    load_command(entry)
list(getPlugins(IServiceMaker))
mimetypes.init()
import_all()
