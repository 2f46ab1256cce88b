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

# A former primary can be writable too. Of several hosts, the one with the newest timeline has the data.
choose_host() {
  case ${PGHOST:-} in *,*) ;; *) return 0 ;; esac
  timeline="SELECT ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int"
  hosts=$PGHOST ports=${PGPORT:-} number=0 newest=0
  for host in $(echo "$hosts" | tr , ' '); do
    number=$((number + 1))
    port=$(echo "$ports" | cut -d , -f "$number")
    found=$(PGHOST=$host PGPORT=$port psql --no-password -XAtq -c "$timeline" 2>/dev/null) || continue
    if [ "$found" -gt "$newest" ]; then
      newest=$found
      export PGHOST="$host" PGPORT="$port"
    fi
  done
}

save_postgresql() {
  choose_host
  pg_dump --no-password --format custom --schema "\"${BACKUP_SCHEMA:-divvy}\"" --file "$1"
  pg_restore --file /dev/null "$1"
  echo "values     $(count_postgresql "$1")"
}

# Prints how many rows of a table in a dump meet a condition of awk.
count_rows() {
  pg_restore --data-only --table "$2" --file - "$1" |
    awk -F '\t' '/^\\\.$/ { inside = 0 } inside && ('"${3:-1}"') { count++ } /^COPY / { inside = 1 } END { print count + 0 }'
}

count_postgresql() {
  count_rows "$1" entries '$1 != ""'
}

count_store() {
  $divvy store snapshot status "$1" | awk '$1 == "values" { count = $2 } END { print count + 0 }'
}

# These print what the data of a file belongs to. An empty directory or a new schema gets another.
origin_store() {
  $divvy store snapshot status "$1" | awk '$1 == "cluster" { print $2 }'
}

origin_postgresql() {
  pg_restore --data-only --table identity --file - "$1" | awk 'copy { print; exit } /^COPY / { copy = 1 }'
}

check_store() {
  case $summary in
    *"values     0 (those of"*) fail "$PWD/$1 is saved, but the values are in a database. Set BACKUP_ENGINE to postgresql" ;;
  esac
}

# A dump of a half-restored schema is rejected by 'divvy database accept', which makes these checks and more.
is_whole() {
  [ "$(count_rows "$1" migrations '$1 == 0')" = 0 ] && [ "$(count_rows "$1" migrations)" != 0 ] || return 1
  [ "$(count_rows "$1" migrations '$1 >= 3')" != 0 ] || return 0
  [ "$(count_rows "$1" identity)$(count_rows "$1" node_secret)$(count_rows "$1" entries '$1 == "" && $2 == 0')" = 111 ] &&
    pg_restore --list "$1" | grep -q ' TRIGGER .* second_load '
}

check_postgresql() {
  is_whole "$1" || fail "$PWD/$1 is saved, but its schema is half restored. See 'A rejected database' in docs/operate/backup.md"
  # Every restore begins with the settings of its own version, which an older server may not know.
  settings=$(pg_restore --file - --use-list /dev/null "$1")
  printf 'BEGIN;\n%s\nROLLBACK;\n' "$settings" | psql --no-password -Xq -v ON_ERROR_STOP=1 >/dev/null ||
    fail "$PWD/$1 is saved, but this server could not restore it. Use the pg_dump of the server's own version"
}

# Whether the new file, or another that is later than a file, has an origin.
has_later_file() {
  for later in "$name" $(printf '%s\n' divvy-????????T??????Z."$suffix" | awk -v file="$1" '$0 > file'); do
    [ "$("origin_$BACKUP_ENGINE" "$later" 2>/dev/null)" != "$2" ] || return 0
  done
  return 1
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
outdated=$(printf '%s\n' divvy-????????T??????Z."$suffix" | grep -Fvx "$name" | sort -r | tail -n "+$BACKUP_KEEP")
if [ -n "$outdated" ] && [ "$("count_$BACKUP_ENGINE" "$name")" = 0 ]; then
  for file in $outdated; do
    [ "$("count_$BACKUP_ENGINE" "$file" 2>/dev/null)" = 0 ] ||
      fail "$PWD/$name is saved, but has no values, while $file has some. If they were deleted on purpose, delete that file"
  done
fi

# The last file of a former cluster stays, because the present one may have started empty by mistake.
for file in $outdated; do
  origin=$("origin_$BACKUP_ENGINE" "$file" 2>/dev/null)
  if [ -n "$origin" ] && ! has_later_file "$file" "$origin"; then
    echo "Kept $PWD/$file, the last file of a former cluster. Delete it when you no longer need it"
  else
    rm -f "$file"
  fi
done
echo "Saved and verified $PWD/$name"
