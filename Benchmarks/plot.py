"""Plots how far each figure of a run is from its target."""

import matplotlib
import noise

matplotlib.use("svg")
# Stores text as text, not as shapes. Writes the same file for the same figures.
matplotlib.rcParams["svg.fonttype"] = "none"
matplotlib.rcParams["svg.hashsalt"] = "aviary"

from matplotlib import pyplot

MET, MISSED = "#2b6c8a", "#c8552b"
# A bar ends at this multiple of its target, so that the others can still be read.
LONGEST = 4


def margin(target):
    """How many times better than its target a figure is."""
    ratio = target["ratio"] / target["factor"]
    return ratio if target["is"] == ">=" else 1 / ratio


def draw(rows, file):
    """Draws a panel for each group of rows, and a bar for each target."""
    groups = {}
    for row in rows:
        for target in row["targets"]:
            groups.setdefault(row["group"], []).append((row, target))
    every = [bar for bars in groups.values() for bar in bars]
    figure, panels = pyplot.subplots(
        len(groups), figsize=(12, 0.24 * len(every) + 0.7 * len(groups) + 0.5), squeeze=False,
        gridspec_kw={"height_ratios": [len(bars) for bars in groups.values()]},
    )
    left = min(0.45, *(max(1 / LONGEST, margin(target)) for _, target in every))
    for (title, bars), (axes,) in zip(groups.items(), panels):
        draw_bars(axes, bars, left)
        axes.set_title(f"{title}: {reached(bars)}", loc="left", size=10, weight="bold")
    figure.suptitle(f"Aviary reaches {reached(every)} (pale bars: the rounds vary)")
    figure.tight_layout(rect=(0, 0, 1, 0.99))
    figure.savefig(file, format="svg", metadata={"Date": None})


def reached(bars):
    return f"{sum(target['met'] for _, target in bars)} of {len(bars)} targets"


def draw_bars(axes, bars, left):
    for position, (row, target) in enumerate(bars):
        end = max(1 / LONGEST, min(LONGEST, margin(target)))
        axes.barh(
            position, end - 1, left=1, height=0.7, color=MET if target["met"] else MISSED,
            alpha=0.5 if noise.varies(row) else 1,
        )
        ratio = target["ratio"]
        text = f"{ratio:,.0f}" if ratio >= 100 else f"{ratio:.2f}"
        text += f" × {target['of']}" if target["of"] else f" {row['unit']}"
        sign = "≥" if target["is"] == ">=" else "≤"
        axes.text(
            max(1, end) * 1.02, position, f"{text} ({sign} {target['factor']:,})",
            va="center", size=8,
        )
    axes.set_yticks(range(len(bars)), [row["work"] for row, _ in bars], size=8)
    axes.set_ylim(len(bars) - 0.4, -0.6)
    axes.set_xscale("log")
    axes.set_xlim(left, LONGEST * 2.6)
    axes.set_xticks([0.5, 1, 2, LONGEST], ["half as good", "target", "2 × as good", "4 × or more"])
    axes.tick_params(axis="x", labelsize=8)
    axes.minorticks_off()
    axes.axvline(1, color="black", linewidth=1)
