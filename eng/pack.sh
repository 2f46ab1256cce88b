#!/usr/bin/env bash
# Builds every package into a folder: the libraries, the divvy tool and the templates.
#
#   eng/pack.sh FOLDER
#
# Then, anywhere: dotnet nuget add source FOLDER; dotnet tool install -g divvy; dotnet new install Divvy.Templates
set -eu
[ $# -eq 1 ] || { sed -n '2,6s/^# \{0,1\}//p' "$0"; exit 2; }
folder=$(mkdir -p "$1" && cd "$1" && pwd)
cd "$(dirname "$0")/.."
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1
# In one run, so that each project is looked at once.
mkdir -p artifacts
projects=$(printf '"%s",' src/*/*.csproj templates/*.csproj)
echo "{\"solution\":{\"path\":\"../Divvy.slnx\",\"projects\":[${projects%,}]}}" >artifacts/packages.slnf
dotnet pack artifacts/packages.slnf -c Release -o "$folder" -v quiet --nologo
ls "$folder"
