"""Values of `env` with words such as ADDRESS, which stay text although they look like placeholders."""

from collections.abc import Iterable

from ..errors import Problem, named
from ..spec import placeholders
from ..spec.cluster import ClusterSpec
from ..spec.service import Service


def problems(spec: ClusterSpec, services: Iterable[Service]) -> list[Problem]:
    """The variables that would lose the node's value, which the saved service gets for that word."""
    found = []
    for service in services:
        saved = spec.service(service.id) or Service(service.id, "")
        for name, reference in _as_references(service).items():
            if (name, reference) in saved.env_from:
                text = (
                    f"{named('env')} would give {name} its value as text, but so far the node has filled it"
                    f" in. To keep that, move it to {named('env_from')} as '{name}: \"{reference}\"'. To get"
                    " the text, first apply the service once without this variable"
                )
                found.append(Problem(service.id, "env", text))
    return found


def warnings(spec: ClusterSpec, services: Iterable[Service]) -> list[str]:
    """A sentence for each new variable with such a word.  Values are not shown: they may be secrets."""
    sentences = []
    for service in services:
        saved = spec.service(service.id) or Service(service.id, "")
        for name in _as_references(service):
            value = dict(service.env)[name]
            if (name, value) not in saved.env:
                word = min(placeholders.used(value))
                sentences.append(
                    f"{service.id}: the word {word} in its variable {name} stays text. For the node's value,"
                    f" set the variable in env-from, with {placeholders.as_references(word)}"
                )
    return sentences


def _as_references(service: Service) -> dict[str, str]:
    """The variables with such words, each as the value of `env-from` that fills them in."""
    if service.literal:
        return {}
    return {
        name: placeholders.as_references(value) for name, value in service.env if placeholders.used(value)
    }
