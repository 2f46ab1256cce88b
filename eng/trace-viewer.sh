#!/usr/bin/env bash
# Installs a viewer of traces for 'divvy lab hot-partition up': the standalone Aspire dashboard, from its NuGet package,
# into artifacts/aspire-dashboard. Nothing else needs it. Linux on x64.
set -eu
root=$(cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/.." && pwd)
version=13.6.5
package=Aspire.Dashboard.Sdk.linux-x64
target=$root/artifacts/aspire-dashboard

[ "$(uname -sm)" = "Linux x86_64" ] || { echo "trace-viewer: there is a package for Linux on x64 only here" >&2; exit 1; }
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cat > "$work/viewer.csproj" <<XML
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><TargetFramework>net11.0</TargetFramework></PropertyGroup>
  <ItemGroup><PackageDownload Include="$package" Version="[$version]" /></ItemGroup>
</Project>
XML
dotnet restore "$work/viewer.csproj" --packages "$work/packages" -v quiet --nologo
rm -rf "$target"
mkdir -p "$target"
cp -R "$work/packages/${package,,}/$version/tools/." "$target"
chmod +x "$target/Aspire.Dashboard"
echo "$target/Aspire.Dashboard"
