"""The coroutines of `Board` that use the trash."""

from bulletin.client.paging import fetch_pages
from bulletin.client.spaces import SpaceOperations
from bulletin.core.operations import trash as requests
from bulletin.core.operations.table import ReadLevel


class TrashOperations(SpaceOperations):
    """A base class of `bulletin.client.Board`."""

    async def trash_space(self, space: str) -> None:
        """Move a space with all its channels to the trash, from which it can be restored for 30 days."""
        await self.ask(requests.MoveToTrash(self.user, space, whole_space=True))

    async def trash_channel(self, channel: str) -> None:
        """Move a channel to the trash. A space's first channel goes there only with `trash_space`."""
        await self.ask(requests.MoveToTrash(self.user, channel))

    async def restore(self, name: str) -> None:
        """Restore a space or a channel from the trash, with its posts, attachments and members."""
        await self.ask(requests.RestoreFromTrash(self.user, name))

    async def delete_trashed(self, name: str) -> None:
        """Permanently delete a space or a channel that is in the trash.

        This waits until the name is free, even if that takes longer than the timeout.
        """
        await self.ask(requests.DeleteTrashed(self.user, name))

    async def trashed(self) -> list[requests.TrashedItem]:
        """Return the spaces and channels in the trash that this user owns. Administrators get all."""
        pages = await fetch_pages(
            lambda after: self.ask(requests.ListTrash(ReadLevel.LINEARIZABLE, self.user, after)),
            lambda page: page.items,
        )
        return [item for page in pages for item in page.items]
