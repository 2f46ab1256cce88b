#!/bin/sh
# Saves a backup, verifies it, and only then deletes the oldest ones. See docs/operate/backup.md.
#   BACKUP_ENGINE     store, or postgresql with libpq's variables, such as PGHOST
#   BACKUP_DIRECTORY  where the files are kept, for one cluster alone
#   BACKUP_KEEP       how many are kept
#   BACKUP_ENDPOINTS  for the store: members to try in turn, separated by spaces
#   BACKUP_DIVVY      for the store: the divvy command; default: divvy
#   BACKUP_SCHEMA     for PostgreSQL; default: divvy
set -eu
umask 077
divvy=${BACKUP_DIVVY:-divvy}

fail() {
  echo "backup: $1" >&2
  exit 1
}

save_store() {
  set -f
  for endpoint in $(echo "${BACKUP_ENDPOINTS:?}" | tr , ' '); do
    status=$($divvy store status --endpoints "$endpoint") || { echo "$status"; continue; }
    # A member that is cut off from the others has outdated data.
    case $status in *"no leader"*) echo "$status"; continue ;; esac
    if $divvy store snapshot save "$1" --endpoints "$endpoint"; then
      summary=$($divvy store snapshot status "$1")
      echo "$summary"
      set +f
      return
    fi
  done
  fail "no member has sent a current snapshot"
}

save_postgresql() {
  pg_dump --no-password --format custom --schema "\"${BACKUP_SCHEMA:-divvy}\"" --file "$1"
  pg_restore --file /dev/null "$1"
  rows='/^\\\.$/ { inside = 0 } inside { count++ } /^COPY / { inside = 1 } END { print count + 0 }'
  echo "values     $(pg_restore --data-only --table entries --file - "$1" | awk "$rows")"
}

check_store() {
  case $summary in
    *"values     0 (those of"*) fail "$PWD/$1 is saved, but the values are in a database. Set BACKUP_ENGINE to postgresql" ;;
  esac
}

# Every restore begins with the settings of its own version, which an older server may not know.
check_postgresql() {
  settings=$(pg_restore --file - --use-list /dev/null "$1")
  printf 'BEGIN;\n%s\nROLLBACK;\n' "$settings" | psql --no-password -Xq -v ON_ERROR_STOP=1 >/dev/null ||
    fail "$PWD/$1 is saved, but this server could not restore it. Use the pg_dump of the server's own version"
}

case ${BACKUP_KEEP:-} in '' | 0* | *[!0-9]*) fail "BACKUP_KEEP must be a number from 1" ;; esac
case ${BACKUP_ENGINE:-} in
  store) suffix=db ;;
  postgresql) suffix=dump ;;
  *) fail "BACKUP_ENGINE must be store or postgresql" ;;
esac
cd "${BACKUP_DIRECTORY:?}"

# Runs that were killed have left these.
find . -maxdepth 1 -name '.unfinished-*' -mtime +0 -exec rm -r {} +
unfinished=$(mktemp -d .unfinished-XXXXXX)
trap 'rm -rf "$unfinished"' EXIT
name=divvy-$(date -u +%Y%m%dT%H%M%SZ).$suffix
"save_$BACKUP_ENGINE" "$unfinished/$name"
mv "$unfinished/$name" "$name"
sync "$name" .
"check_$BACKUP_ENGINE" "$name"

# The new file stays even if the clock has gone back.
printf '%s\n' divvy-????????T??????Z."$suffix" | grep -Fvx "$name" | sort -r | tail -n "+$BACKUP_KEEP" | xargs rm -f
echo "Saved and verified $PWD/$name"
