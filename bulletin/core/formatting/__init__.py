"""The formatting of a post's text, for exports and pushes.

`blocks` splits a text into paragraphs, quotes, list items and code. `spans` finds the code, links and emphasis in a
block, and `plain` drops all marks. Every step takes linear time. `prose` tells markup from a pasted program.
`formulas` and `tables` find those, and `direction` the direction of a text. `captions` separates the lines that
are added for attachments, and `names` shows names where there is only plain text.

The page has the same rules in ``markup.js``. Both are tested against ``tests/support/formatting_cases.json``, and
against each other with random texts.
"""
