"""The names, values and rules that both the tool and the programs on the nodes need.

These modules import nothing else of ours.  Only `dns_providers` has side effects.
"""
