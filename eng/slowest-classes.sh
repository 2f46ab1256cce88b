#!/usr/bin/env bash
# Prints the ten test classes whose tests took longest together.
#
#   eng/slowest-classes.sh FILE.trx ...
set -u
export LC_ALL=C
awk '
  /<UnitTestResult / && match($0, / duration="[0-9:.]+"/) {
    split(substr($0, RSTART + 11, RLENGTH - 12), time, ":")
    match($0, / testName="[^"(<&]+/)
    class = substr($0, RSTART + 11, RLENGTH - 11)
    sub(/\.[^.]*$/, "", class)
    seconds[class] += 3600 * time[1] + 60 * time[2] + time[3]
  }
  END { for (class in seconds) printf "%7.0f s  %s\n", seconds[class], class }
' "$@" | sort -rn | sed -n 1,10p
