"""Writes the generated parts of docs/reference from the OpenAPI document and the Swift sources."""

from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
