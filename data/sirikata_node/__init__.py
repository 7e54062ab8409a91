"""The programs that run on nodes.

They use the standard library of Python 3.10 and nothing else.  A program is a module with a function
`main(arguments: list[str]) -> int`; `/usr/lib/sirikata-cluster/launch MODULE [ARGUMENT]...` runs it.
Puppet installs every module in this folder: see manifests/python.pp.
"""
