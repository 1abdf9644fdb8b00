"""Counts what one request costs: instructions, allocations, retains and releases, system calls.

The method and its limits: docs/reference/performance.md, "The cost of a request".
"""
