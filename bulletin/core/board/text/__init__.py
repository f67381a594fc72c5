"""The rules for names and texts: validation, look-alikes and mentions.

::

    validation                   the limits and characters of every stored text
    names                        finds users by name, with the four indexes below
    lookalikes, confusables      names that look alike; the characters that do
    name_words, claimed_names    the words of names; the names from single sign-on
    mentions, reply_mention      finds the mentions in a text; the one that a reply adds
    indentation                  tells a list's indentation from pasted code's
"""
