namespace OrleansGeo.Silo.Deploy;

/// <summary>A cluster on Kubernetes, as a file of <c>geo-silo deploy</c> describes it.</summary>
/// <param name="Image">The container image with its tag or digest.</param>
/// <param name="Host">The host name at which clients call the REST interface.</param>
/// <param name="Regions">The regions.</param>
internal sealed record ClusterDescription(string Image, string Host, ImmutableArray<RegionDescription> Regions)
{
    /// <summary>The membership databases, each with its region.</summary>
    public IEnumerable<(RegionDescription Region, PostgresDescription Database)> Databases =>
        Regions.Where(static region => region.Postgres is not null).Select(static region => (region, region.Postgres!));

    /// <summary>The first nodes of a new cluster: one in each zone.</summary>
    public IEnumerable<string> Seeds => Regions.SelectMany(
        static region => region.Zones, static (region, zone) => $"{zone.StatefulSet}-0={region.Name}/{zone.Name}");
}

/// <summary>A region of the cluster, which has its own Kubernetes cluster.</summary>
/// <param name="Name">The label of the region.</param>
/// <param name="Context">The context of kubectl for its Kubernetes cluster.</param>
/// <param name="Zones">Its zones.</param>
/// <param name="Pods">The address ranges of its pods.</param>
/// <param name="Postgres">Its membership database, if it has one.</param>
/// <param name="Nodes">The number and the size of the nodes in each zone.</param>
/// <param name="Backups">The backup locations of its nodes: those of the cluster, then its own.</param>
internal sealed record RegionDescription(
    string Name, string Context, ImmutableArray<ZoneDescription> Zones, ImmutableArray<string> Pods, PostgresDescription? Postgres,
    NodeDescription Nodes, ImmutableArray<BackupDescription> Backups);

/// <summary>A zone of a region.</summary>
/// <param name="Name">The label of the zone, as in <c>topology.kubernetes.io/zone</c>.</param>
/// <param name="Suffix">The end of the names of its resources, which no other zone of the cluster has.</param>
internal sealed record ZoneDescription(string Name, string Suffix)
{
    /// <summary>The name of the StatefulSet of its first node.</summary>
    public string StatefulSet => $"geo-{Suffix}";
}

/// <summary>The nodes of a zone. A setting that is null keeps the value of the base manifests.</summary>
/// <param name="Count">The number of nodes.</param>
/// <param name="Cpu">The requested CPUs of a node.</param>
/// <param name="Memory">The memory of a node.</param>
/// <param name="Storage">The size of a node's disk.</param>
/// <param name="StorageClass">The storage class of a node's disk.</param>
internal sealed record NodeDescription(int Count, string? Cpu, string? Memory, string? Storage, string? StorageClass);

/// <summary>A backup location in S3-compatible storage.</summary>
/// <param name="Name">The name by which requests use it.</param>
/// <param name="Endpoint">The URL of the server.</param>
/// <param name="Bucket">The bucket.</param>
/// <param name="Prefix">The folder in the bucket; null for the whole bucket.</param>
/// <param name="Region">The region for which requests are signed; null for the default of the nodes.</param>
/// <param name="Secret">The Kubernetes secret with the keys. The user creates it, because the provider of the storage issues them.</param>
internal sealed record BackupDescription(string Name, string Endpoint, string Bucket, string? Prefix, string? Region, string Secret)
{
    /// <summary>The file in the secret.</summary>
    public const string KeysFile = "keys";

    /// <summary>The folder of the pods that has the secret.</summary>
    public string Folder => $"/etc/geo/backups/{Name}";

    /// <summary>The port of the server.</summary>
    public int Port => new Uri(Endpoint).Port;

    /// <summary>The value of <c>--backup-location</c>. It contains no key.</summary>
    public string Setting =>
        $"{Name}=s3://{Bucket}/{Prefix}?endpoint={Endpoint}{(Region is null ? "" : $"&region={Region}")}&keys={Folder}/{KeysFile}";
}

/// <summary>A PostgreSQL database for the membership.</summary>
/// <param name="Host">The host name of the server, which its certificate must have.</param>
/// <param name="Port">The port of the server.</param>
/// <param name="Database">The name of the database.</param>
/// <param name="User">The role of the silos.</param>
/// <param name="Authority">
/// The file with the certificate of the server's authority; null for the public authorities that the image trusts.
/// </param>
internal sealed record PostgresDescription(string Host, int Port, string Database, string User, string? Authority)
{
    /// <summary>The usual port of PostgreSQL.</summary>
    public const int DefaultPort = 5432;

    /// <summary>The folder of the pods that has the passwords and the certificates of the authorities.</summary>
    private const string Folder = "/etc/geo/databases";

    /// <summary>The connection string of a pod. It contains no password.</summary>
    public string ConnectionString =>
        $"Host={Host};{(Port == DefaultPort ? "" : $"Port={Port};")}Database={Database};Username={User};Passfile={Folder}/pgpass;"
        + "SSL Mode=VerifyFull" + (Authority is null ? "" : $";Root Certificate={Folder}/ca.crt");

    /// <summary>The beginning of the line for this database in a file of passwords.</summary>
    public string PassfileKey => $"{Host}:{Port}:{Database}:{User}:";

    /// <summary>The same database with the role that may only list gateways. PostgreSQL cuts names after 63 characters.</summary>
    public PostgresDescription ForClients() => this with { User = $"{User[..Math.Min(User.Length, 55)]}_clients" };
}
