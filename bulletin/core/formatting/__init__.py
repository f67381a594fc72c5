"""The formatting of a post's text, for exports and pushes.

Every step takes linear time. ::

    blocks              splits a text into paragraphs, quotes, list items and code
    prose               tells markup from a pasted program
    spans               splits a block into code, links and emphasized text
    emphasis, links     find the marks of emphasis; where a URL begins and ends
    formulas, tables    find TeX formulas; find tables
    direction           finds the direction of a text
    mentions            finds the mentions outside code and links
    captions            separates the lines that are added for attachments
    plain, names        drops all marks; shows names where there is only plain text

The page has the same rules in ``markup.js``. Both are tested against ``tests/support/formatting_cases.json``, and
against each other with random texts.
"""
