"""Renders formulas and highlights code for the web role.

Users' text can make ``math-core`` and Pygments loop, exhaust memory, or emit any attribute. So only a child
process imports them, and no markup leaves it: a formula becomes a tree of allowed elements, and code becomes
the lengths and classes of its tokens.

::

    renderer            the cache, and the queue in which users take turns
    process             starts, times out and stops the worker
    worker              the child's main loop and resource limits
    mathml, allow_list  convert TeX to MathML Core; filter the result
    aliases, rewrites   the commands that the converter lacks; the syntax that it lacks
    problems            why a formula is refused
    tokens              classifies the tokens of code
"""
