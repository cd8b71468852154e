#!/usr/bin/env bash
# Builds the image of a Millrace server from the jars of the last build (./mvnw package), and runs a build if there is none.
#   build-image.sh [--commit REV]
#   --commit     builds that commit of this repository instead, from its own sources and with its own script
#   IMAGE        name and tag of the result (default millrace:latest; with --commit millrace: and the short hash)
#   BASE_IMAGE   Java runtime to build on (default: millrace-base:25 if build-base-image.sh has made one here,
#                else the public image named in the Dockerfile)
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
home=$(cd "$here/../.." && pwd)

die() {
    echo "build-image: $*" >&2
    exit 1
}

commit=
case ${1:-} in
    '') ;;
    --commit) commit=${2:?"build-image: --commit needs a revision"} ;;
    *) die "unknown option $1; usage: build-image.sh [--commit REV]" ;;
esac

command -v docker >/dev/null || die 'there is no docker; install it with "sudo apt install docker.io" (Debian, Ubuntu)'

base=${BASE_IMAGE:-}
if [ -z "$base" ] && docker image inspect millrace-base:25 >/dev/null 2>&1; then
    base=millrace-base:25
fi

if [ -n "$commit" ]; then
    hash=$(git -C "$home" rev-parse --verify --quiet "$commit^{commit}") || die "there is no commit $commit in $home"
    sources=$(mktemp -d)
    trap 'rm -rf "$sources"' EXIT
    git -C "$home" archive "$hash" | tar -x -C "$sources"
    [ -x "$sources/deploy/docker/build-image.sh" ] || die "commit $commit has no deploy/docker/build-image.sh"
    module=cli
    [ -d "$sources/cli" ] || module=server # as it was in 0f9e8b8
    (cd "$sources" && ./mvnw -q -B -ntp -Dquick -pl "$module" -am package)
    BASE_IMAGE=$base IMAGE=${IMAGE:-millrace:$(git -C "$home" rev-parse --short "$hash")} "$sources/deploy/docker/build-image.sh"
    exit
fi
image=${IMAGE:-millrace:latest}
jar_tool=${JAVA_HOME:+$JAVA_HOME/bin/}jar
command -v "$jar_tool" >/dev/null || die "there is no $jar_tool; install a JDK, for example with \"sudo apt install openjdk-25-jdk-headless\""

# The newest jar of the command line; its libraries, the server among them, lie beside it.
newest_jar() {
    ls -t "$home"/cli/target/millrace-cli-*.jar "$home"/cli/target/quick/millrace-cli-*.jar 2>/dev/null |
        grep -v -e '-sources\.jar$' -e '-tests\.jar$' | head -n 1
}

# RocksDB's jar has native libraries for 15 platforms. The image runs on two: Linux with glibc on x86-64 and on arm64.
# The files keep their dates and are sorted, so the result is always the same and Docker can reuse the layer.
copy_rocksdb() (
    source=$1 target=$2/${1##*/}
    unpacked=$(mktemp -d)
    trap 'rm -rf "$unpacked"' EXIT
    cd "$unpacked"
    native=(librocksdbjni-linux64.so librocksdbjni-linux-aarch64.so)
    "$jar_tool" xf "$source" META-INF org "${native[@]}"
    for file in "${native[@]}"; do
        [ -f "$file" ] || die "$source does not contain $file"
    done
    files=()
    while read -r file; do files+=("$file"); done < <(find . -type f | LC_ALL=C sort)
    "$jar_tool" cfM "$target" "${files[@]}"
)

# The libraries that the jar's manifest names. Its directory may also have other versions of them, from earlier builds.
class_path_of() (
    unpacked=$(mktemp -d)
    trap 'rm -rf "$unpacked"' EXIT
    cd "$unpacked"
    "$jar_tool" xf "$1" META-INF/MANIFEST.MF
    # A line that begins with a space continues the previous one.
    tr -d '\r' <META-INF/MANIFEST.MF | awk '/^ / { printf "%s", substr($0, 2); next } { printf "\n%s", $0 }' | sed -n 's/^Class-Path: //p'
)

[ -n "$(newest_jar || true)" ] || (cd "$home" && ./mvnw -q -B -ntp -Dquick -pl cli -am package)
jar=$(newest_jar || true)
[ -n "$jar" ] || die "the build left no jar in $home/cli/target"
libraries=$(dirname "$jar")/lib
[ -d "$libraries" ] || die "there is no $libraries; run \"./mvnw -Dquick -pl cli -am package\" first"
used=()
for entry in $(class_path_of "$jar"); do
    used+=("$(dirname "$jar")/$entry")
done
[ ${#used[@]} -ne 0 ] || die "the manifest of $jar has no class path"

context=$(mktemp -d)
trap 'rm -rf "$context"' EXIT
mkdir -p "$context/lib" "$context/app/agents" "$context/bin" "$context/data" "$context/licenses"
cp "$here/Dockerfile" "$context/"
cp "$here/millrace.sh" "$context/bin/millrace"
cp "$home/deploy/dist/compiler.sh" "$context/bin/millrace-compiler.sh"
cp "$jar" "$home/tools/support/src/main/resources/io/millrace/local/jvm.options" "$context/app/"
# Huge pages speed up memory access. Only JVMs for Linux know the option.
echo -XX:+UseTransparentHugePages >>"$context/app/jvm.options"
echo '# Mount a directory with Java agents and their jvm.options over this one.' >"$context/app/agents/jvm.options"
for library in "${used[@]}"; do
    case ${library##*/} in
        millrace-*) cp "$library" "$context/app/" ;;
        rocksdbjni-*) copy_rocksdb "$library" "$context/lib" ;;
        *) cp "$library" "$context/lib/" ;;
    esac
done
cp "$home/LICENSE" "$home/NOTICE" "$context/licenses/"
"${JAVA_HOME:+$JAVA_HOME/bin/}java" -XX:TieredStopAtLevel=1 "$home/deploy/licenses/ThirdParty.java" \
    "$home" "$context/licenses/THIRD-PARTY.txt" "${used[@]}"
cp "$home/deploy/dist/classes.list" "$context/app/"
# The class-data archive needs the jars in one order, and the order of a wildcard depends on the host's file system.
class_path=$(cd "$context" && printf '/opt/millrace/%s:' app/*.jar lib/*.jar)
printf '%s\n' -XX:SharedArchiveFile=/opt/millrace/classes.jsa '-Xlog:cds*=off,aot*=off' "-cp ${class_path%:}" >"$context/app/classes.options"
# Docker keeps what it copies: the same rights whatever this shell's mask is.
chmod -R u=rwX,go=rX "$context"

# Without the plug-in for BuildKit, Docker has only its older builder. The Dockerfile works with both.
docker buildx version >/dev/null 2>&1 || export DOCKER_BUILDKIT=0
docker build -q -t "$image" ${base:+--build-arg BASE_IMAGE="$base"} "$context" >/dev/null
echo "built $image on ${base:-the public base}"
