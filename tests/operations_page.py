"""An alias of ``python -m tools.generate pages``."""

from tools.reference import write_pages

if __name__ == "__main__":
    write_pages()
