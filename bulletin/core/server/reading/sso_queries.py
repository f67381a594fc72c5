"""Resolves the queries in :mod:`bulletin.core.operations.sso`."""

from typing import Final

from bulletin.core.board.access.identities import can_log_in_with_password, linked_identity
from bulletin.core.board.access.permissions import has_admin_rights
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.settings import PAGE_URL
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.limits import KIB
from bulletin.core.operations.settings_replies import AccountSettings
from bulletin.core.operations.sso import ListUnlinked, ProviderShown, ShowProvider, UnlinkedAccounts
from bulletin.core.server.reading.read_access import Askers, resolves
from bulletin.core.server.request_steps import Request

NAME_BYTES_PER_PAGE: Final = 16 * KIB


@resolves(ShowProvider, Askers.ANYBODY)
def _show_provider(board: StateMachine, request: Request, _query: ShowProvider) -> ProviderShown:
    settings = board.settings
    provider, page = settings.logins.provider, settings.get(PAGE_URL)
    is_administrator = has_admin_rights(settings, request.user, request.auth_method)
    redirect_uri = f"{page.rstrip('/')}/" if page else ""
    if provider is None:
        return ProviderShown(redirect_uri=redirect_uri if is_administrator else "")
    return ProviderShown(
        provider.issuer,
        provider.client_id,
        provider.label,
        provider.scope,
        provider.join_rule if is_administrator else "",
        provider.name_claim,
        provider.login_days,
        bool(provider.required_since),
        redirect_uri,
        provider.namespace,
        provider.configured_claims,
        provider.join_as if request.user or is_administrator else "",
    )


@resolves(ListUnlinked, Askers.ADMINISTRATORS)
def _list_unlinked(board: StateMachine, _request: Request, query: ListUnlinked) -> UnlinkedAccounts:
    settings = board.settings
    names, more = board.users(query.after, NAME_BYTES_PER_PAGE)
    unlinked = (
        name
        for name in names
        if settings.users.has_password(name)
        and linked_identity(settings, name) is None
        and not (
            settings.users.is_administrator(name)
            or settings.bots.owner_of(name)
            or settings.users.is_banned(name)
        )
    )
    return UnlinkedAccounts(tuple(unlinked), names[-1] if more else "", more)


def own_sso_settings(settings: BoardSettings, user: str) -> AccountSettings:
    """Return what an authenticated user's settings say about single sign-on: nothing without a provider."""
    provider = settings.logins.provider
    if provider is None:
        return {}
    return {
        "provedor": {
            "label": provider.label,
            "linked": linked_identity(settings, user) is not None,
            "password_login": can_log_in_with_password(settings, user),
        }
    }
