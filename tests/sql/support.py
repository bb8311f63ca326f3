"""What the scripts share. They run under `kt dev`, in an empty directory."""

import os
import subprocess

KT = os.environ["KT"]


def kt(*words, text=""):
    return subprocess.run([KT, *words], input=text, stdout=subprocess.PIPE, text=True, check=True).stdout
