"""Generates a Python and a TypeScript client, and runs the examples with them."""

import os
import shutil
import subprocess
from pathlib import Path

from harness import APP, CLIENTS, ROOT, ada, api, bob, run, token, until


def examples():
    os.environ.update(OURSPACE_TOKEN=token(), OURSPACE_URL=APP[:-1], PYTHONPATH=".")
    description = api(os.environ["OURSPACE_TOKEN"], APP)("GET api/v1/openapi.json")
    ids = [one["operationId"] for path in description.json()["paths"].values() for one in path.values() if isinstance(one, dict)]
    assert len(ids) == len(set(ids))
    Path("openapi.json").write_text(description.text)
    output = subprocess.getoutput("openapi-python-client generate --path openapi.json --meta none --output-path ourspace_client")
    # The generator has no media type for a tus chunk.
    assert set(ids) - {path.stem for path in Path("ourspace_client/api").glob("*/*.py")} <= {"update_upload"}, output
    assert "Unable to" not in output, output
    run("python", "-m", "compileall", "-q", "ourspace_client")
    bob("post", f"@{ada.account} ping")
    until(lambda: any(one["reason"] == "mention" for one in ada("notifications")))
    ada.sees("ping")
    for _ in range(2):
        run("python", ROOT / "examples/reply_bot.py")
    assert bob.sees("pong") and len(ada("timeline")) == 2

    os.symlink(CLIENTS / "node/node_modules", "node_modules")
    Path("package.json").write_text('{"type": "module"}')
    shutil.copy(ROOT / "examples/rank.ts", ".")
    run("openapi-typescript", "openapi.json", "-o", "api.d.ts")
    run("tsc", "--strict", "--module", "nodenext", "rank.ts")
    run("node", "rank.js")
    assert [one["content_text"][-4:] for one in ada("feed", "show", "Conversations")] == ["ping", "pong"]
