FROM mcr.microsoft.com/dotnet/sdk:10.0 AS build
COPY . /source
RUN dotnet publish /source/src/Divvy.Cli -c Release -o /divvy

FROM mcr.microsoft.com/dotnet/aspnet:10.0
COPY --from=build /divvy /divvy
USER $APP_UID
ENTRYPOINT ["/divvy/divvy"]
