# Sourced by .ci/run: provides the stages' programs, their Python, and README's commands.

# Without compiled modules, each process that a test starts would compile them again.
unset PYTHONDONTWRITEBYTECODE
export PIP_NO_COMPILE=1  # only what is imported needs compiling
export GOCACHE=$scratch/go-cache  # Go compiles its library once for all tests

# Tests skip what needs a missing program, so the programs are installed first, where root may do that.
can_install() { [ "$(id -u)" = 0 ] && command -v apt-get > /dev/null; }
install_programs() { ! can_install || .ci/install-programs "$@"; }
export PROGRAMS_PREFIX=$scratch/programs
PATH=$PATH:$PROGRAMS_PREFIX/bin
begin programs install_programs $selected
root=$PWD

# The command in README that has these words. There must be exactly one.
readme_line() {
    local lines
    lines=$(sed -n '/^```sh$/,/^```$/p' README.md | grep -F -- "$1" || true)
    if [ "$(printf '%s\n' "$lines" | grep -c .)" != 1 ]; then
        echo "README.md must have exactly one command with: $1" >&2
        exit 1
    fi
    printf '%s\n' "$lines"
}
start_line=$(readme_line 'twistd -n bulletin-board')
test_line=$(readme_line 'tests.quick')
slow_line=$(readme_line 'tests.slow')

case ${VERSIONS:-pinned} in
    pinned) constraints=$scratch/clone/constraints.txt ;;
    newest) constraints='' ;;
    lowest)
        constraints=$scratch/lowest.txt
        git show HEAD:setup.cfg \
            | sed -nE '/^(install_requires|s3) =/,/^[^ ]/ s/^ +([A-Za-z0-9_-]+) >= ([0-9.]+).*/\1==\2/p' > "$constraints"
        ;;
    *) echo "$usage" >&2 && exit 2 ;;
esac

# Makes python3 run this interpreter. Through a link, a virtual environment would not find its library.
use_python() {
    local folder
    folder=$(mktemp -d -p "$scratch")
    printf '#!/bin/sh\nexec "%s" "$@"\n' "$1" > "$folder/python3"
    chmod +x "$folder/python3"
    PATH=$folder:$PATH
}

# The other stages run on the Python of .python-version, which is the oldest that setup.cfg allows.
image_version=$(sed -n 's/^FROM python:\(.*\)-slim$/\1/p' Dockerfile)
tests_python() {
    "${PYTHON:-python$image_version}" -c 'import sys; print(sys.executable)' 2> /dev/null \
        || command -v "${PYTHON:-python3}"
}
tests_python > /dev/null || { echo "There is no program ${PYTHON:-python3}." >&2 && exit 2; }

python_version=$(python3 -c 'import sysconfig; print(sysconfig.get_python_version())')
# A Python without profile-guided optimization, such as pyenv builds by default, takes half as long again.
if ! python3 -m sysconfig | grep -F -- --enable-optimizations > /dev/null && command -v micromamba > /dev/null \
    && micromamba create -qy -p "$scratch/python" -c conda-forge "python=$python_version"; then
    use_python "$scratch/python/bin/python3"
fi

# What this script can't provide. tests/support/optional.py has the names.
unavailable="ipv6 mdwe other-user"
command -v micromamba > /dev/null || unavailable+=" geckodriver weed"
unshare --net --mount --pid --fork --mount-proc true 2> /dev/null || unavailable+=" namespaces"
"$(tests_python)" -c 'import sys; sys.set_lazy_imports' 2> /dev/null || unavailable+=" lazy-imports"
[ "$(git rev-parse --is-shallow-repository)" = false ] || unavailable+=" git-history"

# `strictly NAMES COMMAND` runs tests that fail if they miss a dependency, except for the unavailable ones,
# which the summary reports, and for NAMES, which another stage covers.
strictly() {
    local log name
    log=$(mktemp -p "$scratch")
    local -x TEST_TIMES=$log.times
    touch "$TEST_TIMES"
    if can_install; then TESTS_MAY_LACK="$unavailable $1" "${@:2}"; else "${@:2}"; fi | tee "$log"
    echo "The slowest tests, in seconds and CPU seconds:"
    sort -rn "$TEST_TIMES" | sed -n 1,20p
    # A skip reason has the form "missing: NAME (ADVICE), NAME (ADVICE)".
    { grep -oP '(missing:|\G(?!^),) \K[\w-]+ \(.*?\)' "$log" || true; } | while read -r name _; do
        [[ " $1 " == *" $name "* ]] || echo "$name" >> "$scratch/missing"
    done
}
modules_that_need() {
    git grep -lE "(require|skip_reason|can_use)\(.*\b$1\b" 'tests/*/test_*.py' | sed 's/\.py$//; s,/,.,g'
}
npm_install() { (cd "$1" && npm ci --silent --no-audit --no-fund); }
