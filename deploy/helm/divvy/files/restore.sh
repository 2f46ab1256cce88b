#!/bin/sh
# Replaces one member's data directory with a snapshot, once, and keeps the former data. See docs/operate/backup.md.
#   RESTORE_FILE       the snapshot
#   RESTORE_DIRECTORY  the data directory; the former one moves into "restores" beside it
#   RESTORE_NAME       this member's name
#   RESTORE_PEERS      all members, as NAME=URL,...
#   RESTORE_BUMP       by how much the revision is raised; with the file's name, it identifies the restore
#   RESTORE_SERVICE    a name that resolves while any member runs
#   RESTORE_WAIT       how many seconds to wait for the members to stop; default: 300
#   RESTORE_DIVVY      the divvy command; default: divvy
set -eu
divvy=${RESTORE_DIVVY:-divvy}
data=${RESTORE_DIRECTORY:?}
id=$(basename "${RESTORE_FILE:?}")-${RESTORE_BUMP:?}
work=$(dirname "$data")/restores/$id
# Beside the snapshot, the record outlives the member's volume.
records=$(dirname "$RESTORE_FILE")/.restores/$id
record=$records/$(echo "${RESTORE_PEERS:?}" | cksum | tr ' ' -)/${RESTORE_NAME:?}

fail() {
  echo "restore: $1" >&2
  exit 1
}

fail_as_done() {
  fail "this restore was already done, and $1. Nothing was changed. To restore again, raise restore.bumpRevision"
}

any_member_runs() {
  status=0
  getent hosts "${RESTORE_SERVICE:?}" >/dev/null || status=$?
  case $status in
    0) return 0 ;;
    2) return 1 ;;
    *) fail "cannot look up $RESTORE_SERVICE" ;;
  esac
}

# The locks stay held until the script ends, so no member can start on the former data meanwhile.
wait_for_stop() {
  left=${RESTORE_WAIT:-300}
  while any_member_runs; do
    [ "$left" -gt 0 ] || fail "$RESTORE_SERVICE still has pods. Nothing was changed"
    left=$((left - 1))
    sleep 1
  done
  if [ -e "$data/lock" ]; then
    exec 8>>"$data/lock"
    flock -w "$left" 8 || fail "a process uses $data. Nothing was changed"
  fi
  if [ -e "$data/member/wal/lock" ]; then
    exec 9>>"$data/member/wal/lock"
    flock -w "$left" 9 || fail "a process uses $data. Nothing was changed"
  fi
}

checksums() {
  (cd "$1" && find . -type f -exec cksum {} + | LC_ALL=C sort)
}

[ -r "$RESTORE_FILE" ] || fail "cannot read $RESTORE_FILE. Its directory has: $(ls "$(dirname "$RESTORE_FILE")")"
wait_for_stop

# The former data stays in place until the new directory is complete. A run can continue after any interrupted step.
if [ ! -e "$work/checksums" ]; then
  [ ! -e "$record" ] || fail_as_done "the volume has been replaced since"
  for members in "$records"/*; do
    [ ! -e "$members" ] || [ "$members/$RESTORE_NAME" = "$record" ] || fail_as_done "it had other members"
  done
  rm -rf "$work/new"
  mkdir -p "$work"
  $divvy store restore "$RESTORE_FILE" --name "$RESTORE_NAME" --peers "$RESTORE_PEERS" --data-dir "$work/new" \
    --bump-revision "$RESTORE_BUMP" --pause
  checksums "$work/new" >"$work/checksums.new"
  sync -f "$work"
  mv "$work/checksums.new" "$work/checksums"
  sync -f "$work"
fi

if [ -d "$work/new" ]; then
  if [ -e "$data" ]; then
    before=$(mktemp -d "$work/before-XXXXXX")
    mv "$data" "$before"
    echo "Moved the former data to $before"
  fi
  mv "$work/new" "$data"
  sync -f "$work"
fi

[ "$(checksums "$data")" = "$(cat "$work/checksums")" ] || fail_as_done "$data has been used since"
mkdir -p "$(dirname "$record")"
touch "$record"
sync -f "$record"
echo "Restored $RESTORE_FILE into $data"
