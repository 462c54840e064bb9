"""A hook of MkDocs: a link that leaves docs/ leads to that file in the repository, because the site does not have it."""
import os
import posixpath
import re

LINK = re.compile(r"\[(`[^`]*`|[^\[\]]*)\]\((\.\./[^)\s]*)\)")


def on_page_markdown(markdown, page, config, **_):
    repository = os.path.dirname(config["config_file_path"])

    def rewrite(link):
        text, url = link.groups()
        target = posixpath.normpath(posixpath.join("docs", posixpath.dirname(page.file.src_uri), url))
        path = target.split("#")[0]
        # MkDocs itself reports a link to a missing file.
        if target.startswith("docs/") or not os.path.exists(os.path.join(repository, path)):
            return link.group()
        sources = config["extra"]["sources"]
        return f"[{text}]({sources}/{target})" if sources else f"{text} (`{path}`)"

    return LINK.sub(rewrite, markdown)
