#!/usr/bin/env python3
"""Makes man pages and the completion for bash and zsh from what the programs say themselves: their --help.

    manual.py --out DIR [--root DIR] PROGRAM...

writes share/man/man1/NAME.1, share/bash-completion/completions/NAME and share/zsh/vendor-completions/_NAME below --out. Paths
in the help that begin with --root are shown without it: the programs may run from a folder that becomes / later."""

import argparse
import os
import re
import subprocess
from dataclasses import dataclass, field
from pathlib import Path

# An option of --help: its names, perhaps with a default or a placeholder, and what it means, which may begin on the next line.
ROW = re.compile(r"^  (?P<names>-[^\s,=]+(?:, ?-[^\s,=]+)*(?:=\S*)?)(?P<placeholder> [A-Z|]+(?=\s))?\s*(?P<help>.*)$")
# The values of an option, at the end of what it means: "(auto, always, never)", ": debug, info or off".
CHOICES = re.compile(r"\(((?:[\w-]+, )+[\w-]+)\)$|: ((?:\w+, )+\w+(?: or \w+)?)$")
# A line of the client's help with a verb that has a --help of its own: "ringhold backup DIR".
VERB = re.compile(r"^ringhold ([a-z]+) ", re.MULTILINE)
PLAIN = {"LC_ALL": "C.UTF-8", "XDG_CONFIG_HOME": "/nonexistent"}  # nothing of whoever runs this


@dataclass
class Option:
    names: list[str]
    value: str  # the default or the placeholder, as the help has it
    takes_value: bool
    help: str

    @property
    def choices(self) -> list[str]:
        found = CHOICES.search(self.help) if self.takes_value else None
        return re.split(r", | or ", found.group(1) or found.group(2)) if found else []


@dataclass
class Program:
    path: Path
    version: str = ""
    usage: str = ""
    paragraphs: list[str] = field(default_factory=list)
    options: list[Option] = field(default_factory=list)
    verbs: dict[str, str] = field(default_factory=dict)  # each with its help

    @property
    def name(self) -> str:
        return self.path.name


def ask(path: Path, *words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        [path, *words], env={"PATH": os.environ["PATH"], **PLAIN}, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=30, check=False
    )


def takes_value(path: Path, name: str) -> bool:
    """Behind --version an option without its value is an error, and a switch is none; nothing is started in either case."""
    return ask(path, "--version", name).returncode != 0


def read_option(program: Program, row: re.Match[str]) -> Option:
    names, _, value = row["names"].partition("=")
    known = re.split(r",\s*", names)
    placeholder = (row["placeholder"] or "").strip()
    # Scripts, which know no --version, have a placeholder wherever there is a value.
    valued = bool(placeholder) or (program.version != "" and takes_value(program.path, known[-1]))
    return Option(known, value or placeholder, valued, row["help"])


def read_program(path: Path, root: str) -> Program:
    said = ask(path, "--help")
    if said.returncode != 0:
        raise SystemExit(f"{path} --help failed: {said.stderr}")
    version = ask(path, "--version")
    program = Program(path, version.stdout.strip() if version.returncode == 0 else "")
    text = said.stdout.replace(root, "") if root != "/" else said.stdout
    prose: list[str] = []
    for line in text.splitlines():
        row = ROW.match(line)
        if row:
            program.options.append(read_option(program, row))
        elif program.options and line.startswith("    "):
            program.options[-1].help = f"{program.options[-1].help} {line.strip()}".strip()
        elif line.lower().startswith("usage: "):
            program.usage = line[len("usage: ") :]
        elif line != "Options:":
            prose.append(line)
    program.paragraphs = [part.strip("\n") for part in re.split(r"\n{2,}", "\n".join(prose)) if part.strip()]
    if program.name == "ringhold":
        program.verbs = {verb: read_verb(path, verb) for verb in VERB.findall(text)}
    return program


def read_verb(path: Path, verb: str) -> str:
    said = ask(path, verb, "--help")
    if "--help-all" in said.stdout:
        said = ask(path, verb, "--help-all")
    if said.returncode != 0:
        raise SystemExit(f"{path} {verb} --help failed: {said.stderr}")
    return said.stdout


def options_of_verb(text: str) -> str:
    return " ".join(dict.fromkeys(re.findall(r"^ +(?:-\w, ?)?(--[\w-]+)", text, re.MULTILINE)))


# --- The man page ---


def roff(text: str) -> str:
    text = text.replace("\\", "\\e").replace("-", "\\-")
    return re.sub(r"^([.'])", r"\\&\1", text, flags=re.MULTILINE)


def man_paragraph(text: str) -> str:
    """Columns stay as they are; sentences are filled."""
    if re.search(r"\S  +\S|^ ", text, re.MULTILINE):
        return f".PP\n.nf\n{roff(text)}\n.fi\n"
    return f".PP\n{roff(text)}\n"


def man_option(option: Option) -> str:
    names = ", ".join(f"\\fB{roff(name)}\\fR" for name in option.names)
    value = ""
    if option.value:
        value = f" \\fI{roff(option.value)}\\fR"
    elif option.takes_value:
        value = " \\fIVALUE\\fR"
    return f".TP\n{names}{value}\n{roff(option.help)}\n"


def man_page(program: Program, others: list[str]) -> str:
    purpose = program.paragraphs[0].splitlines()[0].rstrip(".:")
    see = ", ".join(f"\\fB{roff(name)}\\fR(1)" for name in others if name != program.name)
    return "".join(
        [
            f'.\\" Made by packaging/manual.py from {program.name} --help.\n',
            f'.TH {program.name.upper()} 1 "" "{program.version}" "Ringhold"\n',
            f".SH NAME\n{roff(program.name)} \\- {roff(purpose)}\n",
            f".SH SYNOPSIS\n{roff(program.usage)}\n",
            ".SH DESCRIPTION\n",
            *map(man_paragraph, program.paragraphs),
            ".SH OPTIONS\n",
            *map(man_option, program.options),
            *(f".SH RINGHOLD {verb.upper()}\n.nf\n{roff(text)}.fi\n" for verb, text in program.verbs.items()),
            f".SH SEE ALSO\n{see}\n.PP\nThe pages in /usr/share/doc/ringhold.\n",
        ]
    )


# --- Completion ---

BASH = """\
# Made by packaging/manual.py from {name} --help.
{function}() {{
  local word=${{COMP_WORDS[COMP_CWORD]}} before=${{COMP_WORDS[COMP_CWORD - 1]}}
  # --option=VALUE arrives as three words.
  if [[ $word == = ]]; then word=""; elif [[ $before == = ]]; then before=${{COMP_WORDS[COMP_CWORD - 2]}}; fi
  case $before in
{cases}  esac
{first}  if [[ $word == -* ]]; then
    mapfile -t COMPREPLY < <(compgen -W "{options}" -- "$word")
    return
  fi
{rest}}}
complete -o filenames -F {function} {name}
"""
BASH_FILES = """\
  mapfile -t COMPREPLY < <(compgen -f -- "$word")
"""
# Finds the first word that is no option. A verb there is followed by its own options, and by files.
BASH_VERBS = """\
  local at=1
  while [[ $at -lt $COMP_CWORD && ${{COMP_WORDS[at]}} == -* ]]; do
    if [[ ${{COMP_WORDS[at + 1]}} == = ]]; then
      at=$((at + 3))
    else
      case ${{COMP_WORDS[at]}} in
        {valued}) at=$((at + 2)) ;;
        *) at=$((at + 1)) ;;
      esac
    fi
  done
  local own=""
  case ${{COMP_WORDS[at]}} in
{verbs}  esac
  if [[ $own && $at -lt $COMP_CWORD ]]; then
    if [[ $word == -* ]]; then
      mapfile -t COMPREPLY < <(compgen -W "$own" -- "$word")
    else
      mapfile -t COMPREPLY < <(compgen -f -- "$word")
    fi
    return
  fi
"""
# The client knows the commands, and what may follow each of them.
BASH_COMMANDS = """\
  local typed="${COMP_WORDS[*]:at:COMP_CWORD - at + 1}"
  mapfile -t COMPREPLY < <("${COMP_WORDS[0]}" --complete "$typed" 2>/dev/null)
"""


def function_name(program: Program) -> str:
    return "_" + program.name.replace("-", "_")


def knows_commands(program: Program) -> bool:
    return ask(program.path, "--complete", "").returncode == 0


def bash_completion(program: Program) -> str:
    valued = [option for option in program.options if option.takes_value]
    all_valued = " | ".join(name for option in valued for name in option.names)
    kinds = [(" | ".join(option.names), f'-W "{" ".join(option.choices)}"') for option in valued if option.choices]
    cases = "".join(
        f'    {names}) mapfile -t COMPREPLY < <(compgen {words} -- "$word"); return ;;\n' for names, words in [*kinds, (all_valued, "-f")]
    )
    names = " ".join(name for option in program.options for name in option.names)
    verbs = "".join(f'    {verb}) own="{options_of_verb(text)}" ;;\n' for verb, text in program.verbs.items())
    first, rest = (BASH_VERBS.format(valued=all_valued, verbs=verbs), BASH_COMMANDS) if knows_commands(program) else ("", BASH_FILES)
    return BASH.format(name=program.name, function=function_name(program), cases=cases, first=first, options=names, rest=rest)


def zsh_option(option: Option) -> str:
    meaning = re.sub(r"([\[\]:\\])", r"\\\1", option.help).replace("'", "'\\''")
    value = ""
    if option.takes_value:
        value = f":value:({' '.join(option.choices)})" if option.choices else ":value:_files"
    names = option.names[0]
    if len(option.names) > 1:
        return f"  '({' '.join(option.names)})'{{{','.join(option.names)}}}'[{meaning}]{value}'"
    return f"  '{names}[{meaning}]{value}'"


def zsh_completion(program: Program) -> str:
    function = function_name(program)
    lines = [f"#compdef {program.name}", f"# Made by packaging/manual.py from {program.name} --help."]
    rest = "  '*:file:_files'"
    if knows_commands(program):
        rest = f"  '*::command:{function}_words'"
        lines += [
            f"{function}_words() {{",
            "  local own",
            "  case $words[1] in",
            *(f'    {verb}) own="{options_of_verb(text)}" ;;' for verb, text in program.verbs.items()),
            "  esac",
            "  if [[ -n $own && $CURRENT -gt 1 ]]; then",
            "    if [[ $PREFIX == -* ]]; then compadd -- ${=own}; else _files; fi",
            "    return",
            "  fi",
            f'  compadd -- ${{(f)"$({program.name} --complete "${{(j: :)words[1,CURRENT]}}" 2>/dev/null)"}}',
            "}",
        ]
    return "\n".join([*lines, "_arguments -S \\", *(f"{zsh_option(option)} \\" for option in program.options), rest]) + "\n"


def write(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text, encoding="utf-8")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--out", type=Path, required=True)
    parser.add_argument("--root", default="/")
    parser.add_argument("programs", type=Path, nargs="+", metavar="PROGRAM")
    arguments = parser.parse_args()
    programs = [read_program(path.absolute(), arguments.root) for path in arguments.programs]
    names = sorted(program.name for program in programs)
    share = arguments.out / "share"
    for program in programs:
        write(share / "man" / "man1" / f"{program.name}.1", man_page(program, names))
        write(share / "bash-completion" / "completions" / program.name, bash_completion(program))
        write(share / "zsh" / "vendor-completions" / f"_{program.name}", zsh_completion(program))


if __name__ == "__main__":
    main()
