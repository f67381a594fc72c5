"""Does once, in the fork server of :mod:`bulletin.torture.forked`, what every twistd command would do at its start."""

import mimetypes
from importlib import import_module

from twisted.application.service import IServiceMaker
from twisted.plugin import getPlugins

from bulletin.roles.supervisor.fork import import_all

import_module("bulletin.cli.admin")
list(getPlugins(IServiceMaker))
mimetypes.init()
import_all()
