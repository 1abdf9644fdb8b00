"""Tests in Chromium: the dashboard, and web pages that use an ensemble."""
