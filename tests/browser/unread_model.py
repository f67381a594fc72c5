"""What is unread, decided post by post from the history and settings."""


def unread_model(ask, user, start_of, joined_at=lambda _: 0, omits_replies=lambda _: False):
    """Return the numbers of unread posts and of unread mentions, for each conversation that has any."""
    counts = {}
    for name, _, is_mention in unread_posts(ask, user, start_of, joined_at, omits_replies):
        count = counts.setdefault(name, [0, 0])
        count[0] += 1
        count[1] += is_mention
    return counts


def unread_posts(ask, user, start_of, joined_at=lambda _: 0, omits_replies=lambda _: False):
    """Yield each unread post's conversation and number, and whether it is for the user.

    :param start_of: returns the position at which the user got access to a channel.
    :param joined_at: returns the position up to which only posts for the user count, since they were outside.
    :param omits_replies: returns whether a channel's replies count only if they are for the user.
    """
    settings, channels = ask("settings")["settings"], ask("channels")
    posts = ask("history", limit=500)["messages"]
    for name, last in zip(channels["channels"], channels["seqs"], strict=True):
        if last:
            posts += ask("history", channel=name, limit=500)["messages"]
    mentions = {post["id"] for post in ask("mentions", limit=500)["messages"]}
    only_mentions = set(channels.get("arquivados", ())) - set(settings["anuncios"])
    for post in posts:
        name, seq, is_mention = post.get("channel", post["user"]), post["seq"], post["id"] in mentions
        is_omitted = "channel" in post and post.get("reply") and omits_replies(name)
        if (name in only_mentions or seq <= joined_at(name) or is_omitted) and not is_mention:
            continue
        roots = [seq, post.get("thread", seq), *([] if is_mention else [0])]
        positions = [
            start_of(name),
            settings["lido"].get(name, 0),
            *(settings["lido_fios"].get(f"{name} {root}", 0) for root in roots),
        ]
        if post["user"] != user and not post.get("deleted") and seq > max(positions):
            yield ("#" if "channel" in post else "@") + name, seq, is_mention
