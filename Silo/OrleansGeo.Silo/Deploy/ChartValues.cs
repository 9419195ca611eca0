using YamlDotNet.Serialization;

namespace OrleansGeo.Silo.Deploy;

/// <summary>The values with which the Helm chart has the same StatefulSets, disks and databases as <see cref="ManifestTree"/>.</summary>
internal static class ChartValues
{
    /// <summary>Returns the values without the secrets.</summary>
    public static object Of(ClusterDescription description, ManifestTree tree) => new
    {
        image = description.Image,
        host = description.Host,
        regions = description.Regions.Select(region => new
        {
            name = region.Name,
            zones = region.Zones.Select(zone => new
            {
                name = zone.Name,
                nodes = tree.SeedZones(region).Count(seed => seed == zone),
                joinNodes = tree.JoiningNodes(region).Where(one => one.Zone == zone).Sum(static one => one.Count),
            }),
            pods = region.Pods.ToList(),
            postgres = region.Postgres is { } database ? Of(database) : false,
            cpu = region.Nodes.Cpu,
            memory = region.Nodes.Memory,
            storage = region.Nodes.Storage,
            storageClass = region.Nodes.StorageClass,
            backups = region.Backups.Select(static backup => new
            {
                name = backup.Name,
                endpoint = backup.Endpoint,
                bucket = backup.Bucket,
                prefix = backup.Prefix,
                region = backup.Region,
                secret = backup.Secret,
            }),
        }),
    };

    /// <summary>Returns values as the text of a file. Helm reads YAML 1.1, in which a zone "y" without quotes would be true.</summary>
    public static string ToYaml(object values) => new SerializerBuilder()
        .ConfigureDefaultValuesHandling(DefaultValuesHandling.OmitNull | DefaultValuesHandling.OmitEmptyCollections)
        .WithQuotingNecessaryStrings(quoteYaml1_1Strings: true).DisableAliases().Build().Serialize(values);

    private static object Of(PostgresDescription database) => new
    {
        external = true,
        host = database.Host,
        port = database.Port,
        database = database.Database,
        user = database.User,
        authority = database.Authority is { } path ? File.ReadAllText(path) : null,
    };
}
