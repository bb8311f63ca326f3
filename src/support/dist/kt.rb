class @CLASS@ < Formula
  desc "@DESCRIPTION@"
  homepage "@HOMEPAGE@"
  version "@VERSION@"
  license "Apache-2.0"

  on_macos do
    on_arm do
      url "@URL@/kt%VARIANT%-aarch64-macos.tar.gz"
      sha256 "@kt%VARIANT%-aarch64-macos.tar.gz@"
    end
    on_intel do
      url "@URL@/kt%VARIANT%-x86_64-macos.tar.gz"
      sha256 "@kt%VARIANT%-x86_64-macos.tar.gz@"
    end
  end

  on_linux do
    on_arm do
      url "@URL@/kt%VARIANT%-aarch64-linux.tar.gz"
      sha256 "@kt%VARIANT%-aarch64-linux.tar.gz@"
    end
    on_intel do
      url "@URL@/kt%VARIANT%-x86_64-linux.tar.gz"
      sha256 "@kt%VARIANT%-x86_64-linux.tar.gz@"
    end
  end

  conflicts_with "@OTHER@", because: "both install kt"

  def install
    bin.install "kt"
    doc.install "THIRD-PARTY-LICENSES.txt"
    man1.install Dir["man/*.1"]
    bash_completion.install "completions/kt.bash" => "kt"
    zsh_completion.install "completions/_kt"
    fish_completion.install "completions/kt.fish"
  end

  test do
    system bin/"kt", "dev", "--", bin/"kt", "topics", "--list"
  end
end
