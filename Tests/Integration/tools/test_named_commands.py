"""Each command and each option that a message in the sources names exists.

The messages are the string literals of the Swift sources, and the dashboard's files. An option
belongs to the command that it follows. An option that follows no command must be accepted by each
command in its file's row of `SHOWN_BY`. Without a row, it must be accepted by a command that the
file defines or the message names; in a file without commands, by any command.
"""

import json
import re
from dataclasses import dataclass, field

import pytest
from harness import aviary

SOURCES = aviary.ROOT / "Sources"
VALUE = "\ufffc"  # Stands for an interpolation.
OPTION = re.compile(r"(?<![\w\-\ufffc])--[a-z][a-z0-9]*(?:-[a-z0-9]+)*(?![\w\-\ufffc])")
END = r"\. |, |; | \| | -- | # |\baviary "
COMMAND = re.compile(rf"(?<![\w/.:\-])aviary ((?:[a-z]|--)(?:(?!{END})[^`”\n)])*)")

# The commands that show the messages of a shared file.
SHOWN_BY = {
    "ACLOptions.swift": ("set", "create", "apply", "register"),
    "DataSource.swift": ("restore", "data inspect", "data check", "data restore"),
    "DocumentCache.swift": ("exec", "render"),
    "DocumentFeed.swift": ("exec", "render"),
    "DocumentFollower.swift": ("exec", "render"),
    "DocumentFormat.swift": ("get", "watch"),
    "EnvFile.swift": ("diff", "apply"),
    "EnvironmentVariables.swift": ("get", "watch", "exec", "diff", "apply"),
    "EnvironmentVariables+Harmless.swift": ("get", "watch", "exec"),
    "HealthCheck.swift": ("exec", "register"),
    "InvitedJoin.swift": ("join",),
    "JSONFile.swift": ("diff", "apply"),
    "MixedQueue.swift": ("lock", "elect"),
    "NodePlan.swift": ("init", "join", "restore"),
    "ParsedSource.swift": ("diff", "apply"),
    "PortCheck.swift": ("init", "join", "restore"),
    "Problem.swift": ("rm", "import", "rollback"),
    "ProgramLifecycle+Events.swift": ("exec",),
    "RenderedFile.swift": ("render",),
    "Restoration.swift": ("restore", "data restore"),
    "RuleOptions.swift": ("access add",),
    "Source.swift": ("diff", "apply"),
    "TemplateScope.swift": ("render",),
    "Terminal.swift": ("apply", "undo", "rollback", "forget", "access enable", "recovery"),
    "WriteSummary+Text.swift": ("history",),
    "YAMLFile.swift": ("diff", "apply"),
}
# Options of curl, etcdctl, systemctl and Helm, and texts in which "aviary" begins no command.
NOT_OURS = {"--data-binary", "--keys-only", "--now", "--quiet", "--set"}
NOT_OURS |= {f"aviary {word}" for word in ("env", "keeps", "peer", "session", "works")}


@dataclass
class Command:
    name: str
    options: set[str]
    takes_words: bool
    below: dict[str, "Command"] = field(default_factory=dict)

    def family(self):
        return [self] + [each for child in self.below.values() for each in child.family()]


def command_of(info, name, settings):
    arguments = info.get("arguments", [])
    names = [each for argument in arguments for each in argument.get("names", [])]
    command = Command(
        name=name,
        options={"--" + each["name"] for each in names if each["kind"] == "long"},
        takes_words=any(argument["kind"] == "positional" for argument in arguments),
    )
    if any(argument.get("parsingStrategy") == "allUnrecognized" for argument in arguments):
        command.options |= settings
    for below in info.get("subcommands", []):
        child = command_of(below, f"{name} {below['commandName']}", settings)
        for word in [below["commandName"], *below.get("aliases", [])]:
            command.below[word] = child
        if below["commandName"] == info.get("defaultSubcommand"):
            command.options |= child.options
            command.takes_words |= child.takes_words
    return command


@pytest.fixture(scope="module")
def root():
    dump = json.loads(aviary.run("--experimental-dump-help").stdout)
    settings = re.findall(r"(?m)^  (--[\w-]+)", aviary.run("help", "serve").stdout)
    root = command_of(dump["command"], "aviary", set(settings))
    # The parser leaves this option out of its description.
    root.options.add("--generate-completion-script")
    return root


def swift_strings(code):
    """The string literals of Swift code, also those inside interpolations."""
    found, at = [], 0

    def skip_code(is_nested):
        nonlocal at
        depth = 0
        while token := re.compile(r'//.*|(#*)("""|")|[()]').search(code, at):
            at = token.end()
            if token[2]:
                read_literal(hashes=token[1], quotes=token[2])
            depth += {"(": 1, ")": -1}.get(token[0], 0)
            if is_nested and depth < 0:
                return

    def read_literal(hashes, quotes):
        nonlocal at
        text = ""
        end = "|\n" if quotes == '"' else ""
        special = re.compile(rf"\\{hashes}(\n *|.)|{quotes}{hashes}{end}")
        while token := special.search(code, at):
            text += code[at : token.start()]
            at = token.end()
            if token[1] is None:
                break
            if token[1] == "(":
                skip_code(is_nested=True)
            text += {"(": VALUE, "n": "\n", "t": " ", "\n": ""}.get(token[1][0], token[1])
        found.append(text)

    skip_code(is_nested=False)
    return found


def dashboard_lines(code):
    """The lines of a script or a page, without comments and the variables of CSS."""
    code = re.sub(r"(?ms)^\s*/\*.*?\*/|(?:^|\s)//[^\n]*|var\(--[\w-]+|'--[\w-]+'", "", code)
    code = re.sub(r"\$\{[^{}]*\}", VALUE, code)
    return code.replace("'", "`").replace("\\n", "\n").splitlines()


def mistakes(message, root, own=(), shown_by=()):
    """What `message` names wrongly. `own` has the commands that its file defines."""
    named = []
    for match in COMMAND.finditer(message):
        command = root
        words = [word.rstrip(f".,:;'\"{VALUE}") or VALUE for word in match[1].split()]
        while words and words[0] in command.below:
            command = command.below[words.pop(0)]
        if words and words[0][0].islower() and command.below and not command.takes_words:
            yield f"{command.name} {words[0]}"
            continue
        named.append(command)
        unknown = set(OPTION.findall(match[1])) - command.options
        yield from (f"{command.name} {option}" for option in unknown)
    loose = set(OPTION.findall(COMMAND.sub("", message))) - NOT_OURS
    loose -= {option for command in named for option in command.options}
    for command in shown_by:
        yield from (f"{command.name} {option}" for option in loose - command.options)
    yield from loose - {
        option for owner in own or [root] for each in owner.family() for option in each.options
    }


def messages(file):
    code = file.read_text()
    if file.suffix != ".swift":
        return dashboard_lines(code)
    # `commandLine` puts the program's name before its argument.
    return swift_strings(code.replace('commandLine("', 'commandLine("aviary '))


def test_messages_name_only_commands_and_options_that_exist(root):
    commands = {each.name.removeprefix("aviary "): each for each in root.family()}
    files = [file for suffix in ("swift", "js", "html") for file in SOURCES.rglob(f"*.{suffix}")]
    assert set(SHOWN_BY) <= {file.name for file in files}
    found, mentions = set(), 0
    for file in files:
        # The simulator is another program.
        if file.parent.name == "Simulate":
            continue
        defined = re.findall(r'commandName: "([\w-]+)"', file.read_text())
        own = [each for name, each in commands.items() if name.split()[-1] in defined]
        shown_by = [commands[name] for name in SHOWN_BY.get(file.name, ())]
        for message in messages(file):
            mentions += len(COMMAND.findall(message))
            wrong = set(mistakes(message, root, own, shown_by)) - NOT_OURS
            found |= {f"{file.name}: {each}" for each in wrong}
    found.remove("EditCommand.swift: --wait")  # An editor's option.
    assert mentions > 300
    assert not found, "\n".join(sorted(found))


@pytest.mark.parametrize(
    ("code", "wrong"),
    [
        ('"Run `aviary get /a --local`, or aviary members lead 1."', []),
        ('"Run `aviary repair`." // aviary comment', ["aviary repair"]),
        ('"Run `aviary data mend \\(folder)`."', ["aviary data mend"]),
        ('"""\n  Run `aviary get \\(f("a")) \\\n  --prune`.\n  """', ["aviary get --prune"]),
        ('"\\(isBig ? "add --huge" : "")"', ["--huge"]),
    ],
)
def test_a_wrong_message_is_found(root, code, wrong):
    assert [each for text in swift_strings(code) for each in mistakes(text, root)] == wrong
