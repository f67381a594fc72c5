"""Renders formulas, highlights code and scales pictures for the web role.

Users' text can make ``math-core`` and Pygments loop, exhaust memory, or emit any attribute. So only a child
process imports them, and no markup leaves it: a formula becomes a tree of allowed elements, and code becomes
the lengths and classes of its tokens. Likewise, only a second child process imports Pillow.

::

    renderer            the cache, and the queue in which users take turns
    process             starts, times out and stops the workers
    worker              the child's main loop and resource limits
    mathml, allow_list  convert TeX to MathML Core; filter the result
    aliases, rewrites   the commands that the converter lacks; the syntax that it lacks
    problems            why a formula is refused
    tokens              classifies the tokens of code
    picture_worker      the second child's main loop and resource limits
    pictures            makes a preview
"""
