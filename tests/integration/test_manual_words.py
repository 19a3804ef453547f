"""The manual has one index, and speaks the users' language."""

import re

from harness import reference_tables as reference
from harness import workspace
from harness.case import case

INDEX = reference.PAGES / "README.md"
# The glossary's words that are also plain English, or Redis's: a search cannot tell which sense a page means.
ORDINARY = {"attempt", "batch", "cut", "effects", "entry", "group", "home", "link", "member", "outcome", "part", "row", "run", "step", "turn", "unit"}


def prose(page):
    return re.sub(r"```.*?```|`[^`]*`|\]\([^)]*\)", "", page.read_text(), flags=re.DOTALL)


def developers_words():
    rows = re.findall(r"^\| ([^|]+) \|", reference.section_names(workspace.ROOT / "ARCHITECTURE.md")["Glossary"], re.MULTILINE)
    return {word for row in rows[1:] for word in row.split(", ")}


@case()
def the_index_lists_each_page_once():
    sections = reference.section_names(INDEX)
    tasks = list(sections)[1:]
    assert tasks == ["Start", "Use", "Operate", "Look up"], tasks
    listed = [name for task in tasks for name in re.findall(r"\]\(([^)]+)\)", sections[task])]
    pages = [page.name for page in reference.PAGES.glob("*.md") if page != INDEX]
    assert sorted(listed) == sorted(pages), f"docs/README.md lacks, repeats or invents {set(listed) ^ set(pages) or listed}"


@case()
def pages_use_no_words_of_developers():
    words = developers_words()
    assert ORDINARY < words, f"not in the glossary of ARCHITECTURE.md: {ORDINARY - words}"
    pattern = re.compile(rf"\b(?:{'|'.join(words - ORDINARY)})s?\b", re.IGNORECASE)
    found = {page.name: used for page in reference.PAGES.glob("*.md") if (used := pattern.findall(prose(page)))}
    assert not found, f"say it plainly, or with the words of docs/concepts.md: {found}"


@case()
def a_word_is_explained_in_one_place():
    users_words = set(re.findall(r"\*\*(.+?)s?\*\*", (reference.PAGES / "concepts.md").read_text()))
    assert {"shard", "replica", "slot", "whole database", "authority", "stamp", "level"} <= users_words, users_words
    assert not users_words & developers_words()
