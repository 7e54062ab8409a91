"""The timeline of a cluster, and its alerts."""

lazy from . import history as history
lazy from . import timeline as timeline
lazy from . import views as views
