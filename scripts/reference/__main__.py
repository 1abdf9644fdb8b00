"""Updates the pages. Run `python3 -m scripts.reference` in the root of the repository."""

from . import ROOT, pages

for page in pages.all_pages():
    text = pages.updated(page)
    if text != page.read_text(encoding="utf-8"):
        page.write_text(text, encoding="utf-8")
        print(f"updated {page.relative_to(ROOT)}")
