# geo-silo, built from the root of the repository:
#   docker build -f infra/docker/Dockerfile -t orleansgeo .
FROM mcr.microsoft.com/dotnet/sdk:11.0-resolute AS build
WORKDIR /src
COPY . .
# The restore checks the packages against the lock files. Publishing precompiles the silo for the platform of this stage.
RUN dotnet restore Silo/OrleansGeo.Silo/OrleansGeo.Silo.csproj --locked-mode
RUN dotnet publish Silo/OrleansGeo.Silo/OrleansGeo.Silo.csproj -c Release -o /app --no-self-contained

FROM mcr.microsoft.com/dotnet/aspnet:11.0-resolute
COPY --from=build /app /app
RUN ln -s /app/OrleansGeo.Silo /usr/local/bin/geo-silo

# The user of the base image, by number: Kubernetes cannot check that a user name is not root.
USER 1654
EXPOSE 7100 7500 11111 30000
ENTRYPOINT ["geo-silo"]
CMD ["run"]
