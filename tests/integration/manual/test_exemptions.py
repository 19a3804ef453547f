"""A checker excuses only what the manual, or a README beside the code, says. Each exemption quotes its sentence, in the form that CONTRIBUTING.md gives."""

import re
from pathlib import Path

from harness import workspace
from harness.case import case

MARK = re.compile(r'Exempt by (?:(docs/[\w-]+\.md|(?:common|cluster|dataserver|proxy|client|transfer)/(?:\w+/)*README\.md): "([^"]+)")?')
WORDS_MIN = 4


def plain(text):
    """Without line breaks and Markdown."""
    return " ".join(re.sub(r"\]\([^)]*\)|[\[\]`]|\*\*", "", text).split())


def faults_in(source):
    for page, quoted in MARK.findall(re.sub(r"\s*\n\s*(?://|#)?\s*", " ", source)):
        if len(quoted.split()) < WORDS_MIN:
            yield f"an exemption must name a page, and quote at least {WORDS_MIN} of its words"
        elif not (workspace.ROOT / page).exists() or plain(quoted) not in plain((workspace.ROOT / page).read_text()):
            yield f'{page} does not say "{quoted}"'


@case()
def each_exemption_quotes_the_manual():
    files = [file for file in (workspace.ROOT / "tests").rglob("*") if file.suffix in (".cpp", ".h", ".py", ".txt") and file.name != Path(__file__).name]
    sources = {file.relative_to(workspace.ROOT): text for file in files if "Exempt" in (text := file.read_text(errors="replace"))}
    faults = [f"{file}: {fault}" for file, text in sources.items() for fault in faults_in(text)]
    assert not faults, "\n".join(faults)


@case()
def a_wrong_quotation_is_noticed():
    assert not list(faults_in('  // Exempt by\n  // docs/queues-and-messages.md: "Messages of PUBLISH are\n  // delivered at most once."'))
    assert not list(faults_in('# Exempt by cluster/upstream/README.md: "The way into the cluster"'))
    for wrong in ('cluster/upstream/README.md: "Replies come in any order"', 'tests/sim/README.md: "Real proxies and data servers"'):
        assert list(faults_in(f"# Exempt by {wrong}")), wrong
    for wrong in ('docs/guarantees.md: "Replies come in any order"', 'docs/guarantees.md: "Replies"', 'docs/none.md: "a b c d"', "the manual"):
        assert list(faults_in(f"# Exempt by {wrong}")), wrong
