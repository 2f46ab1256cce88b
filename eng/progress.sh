# shellcheck shell=bash
# Sourced by ./divvy and ./test.sh.

# with_progress LABEL LOG COMMAND...: runs a build with its output in LOG, and shows on the standard error how far it
# is. A terminal gets one line that is rewritten each second, and anything else a line every 15 seconds.
with_progress() {
  local label=$1 log=$2 code
  shift 2
  : >"$log"
  show_progress "$label" "$log" >&2 &
  local display=$!
  "$@" >"$log" 2>&1
  code=$?
  kill "$display" 2>/dev/null
  wait "$display" 2>/dev/null
  if [ -t 2 ]; then printf '\r\033[K' >&2; fi
  return "$code"
}

# Runs until it is stopped, or the script has exited.
show_progress() {
  local began=$SECONDS shown=$SECONDS line
  while sleep 1 >/dev/null 2>&1 && kill -0 $$ 2>/dev/null; do
    line="$1 $((SECONDS - began)) s, $(describe_build "$2")"
    if [ -t 1 ]; then
      printf '\r\033[K%.79s' "$line"
    elif [ $((SECONDS - shown)) -ge 15 ]; then
      shown=$SECONDS
      echo "$line"
    fi
  done
}

describe_build() {
  awk '
    $2 == "->" { built++; last = $1 }
    /Emitting R2R/ { precompiled++ }
    END {
      if (precompiled) print "libraries precompiled: " precompiled
      else if (built) print "projects built: " built " (" last ")"
      else print "restoring packages and starting the compiler"
    }' "$1"
}
