"""Test cases for mentions, shared by the web page and the terminal so that both behave alike."""

USERS = ("bia", "ana maria", "ana", "Ana Maria Luz", "test")

MENTIONS = {
    "Oi, @Ana!": {"ana"},
    "(@ana), @bia: oi": {"ana", "bia"},
    "*@ana* _@bia_ **@test**": {"ana", "bia", "test"},
    "@ana maria, vem?": {"ana maria"},
    "@ana marias": {"ana"},
    "@ana maria e @ana": {"ana", "ana maria"},
    "@ana maria luz": {"Ana Maria Luz"},
    "x@ana.example, https://example.org/@ana": set(),
    "`@ana` e ```\n@bia\n``` e ```@test```": set(),
    "custa 5` @ana": {"ana"},
    "vou a` noite com @ana e volto a` tarde": {"ana"},
    "vou `a escola com @ana e `a praia": {"ana"},
    "class A {\n    @Test\n\t@ana\n}\n@bia, viu?": {"bia"},
    "- backend\n  - @ana\n  1. @bia": {"ana", "bia"},
    "> @ana disse\n@bia": {"ana", "bia"},
    "```\n@ana": {"ana"},
}
"""Maps each text to the users that it mentions."""
