using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using YamlDotNet.RepresentationModel;

namespace OrleansGeo.Silo.Deploy;

/// <summary>Reads and checks the description of a cluster.</summary>
internal sealed class DescriptionReader
{
    // Kubernetes adds 11 characters to the name of a StatefulSet for a label, which may have 63.
    private const int SuffixCharsMax = 63 - 11 - 9;
    private const int NodesMax = 99;
    private const int DatabasesMax = 9;

    private static readonly string[] s_nodeFields = ["nodes", "cpu", "memory", "storage", "storageClass"];

    private static readonly ValueRule s_label = Matching("lower-case letters, digits and '-'", "^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\\z");
    private static readonly ValueRule s_host = Matching(
        "a host name such as geo.example", "^[A-Za-z0-9]([A-Za-z0-9.-]{0,251}[A-Za-z0-9])?\\z");
    private static readonly ValueRule s_name = Matching("letters, digits, '_' and '-'", "^[A-Za-z_][A-Za-z0-9_-]{0,62}\\z");
    private static readonly ValueRule s_size = Matching("a size in Gi or Ti, such as 100Gi", "^[1-9][0-9]{0,5}[GT]i\\z");
    private static readonly ValueRule s_memory = new("a size of at least 2Gi", static text => s_size.IsValid(text) && text != "1Gi");
    private static readonly ValueRule s_cpu = Matching("a number of CPUs such as 2 or 500m", "^[1-9][0-9]{0,4}m?\\z");
    private static readonly ValueRule s_nodes = new($"a number from 1 to {NodesMax}", static text => IsNumber(text, NodesMax));
    private static readonly ValueRule s_port = new("a port from 1 to 65535", static text => IsNumber(text, IPEndPoint.MaxPort));

    private static readonly ValueRule s_image = Matching(
        "an image with a version or digest, such as registry.example/orleansgeo:0.1.0",
        "^[a-z0-9][a-zA-Z0-9./_:-]*(:(?!latest\\z)[A-Za-z0-9_][A-Za-z0-9_.-]{0,127}|@sha256:[0-9a-f]{64})\\z");

    private static readonly ValueRule s_pods = new(
        "the address range of the region's pods, such as 10.1.0.0/16, or a list of ranges", static text => IPNetwork.TryParse(text, out _));

    private static readonly ValueRule s_authority = new(
        "the path of a file with a certificate in PEM", static text => !string.IsNullOrWhiteSpace(text));

    private static readonly ValueRule s_endpoint = Matching(
        "a URL without a path, such as https://s3.example", "^https?://[A-Za-z0-9.-]{1,253}(:[0-9]{1,5})?/?\\z",
        static text => Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Port > 0);

    private static readonly ValueRule s_bucket = Matching(
        "3 to 63 lower-case letters, digits, '.' and '-'", "^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]\\z", static text => !text.Contains(".."));

    private static readonly ValueRule s_prefix = Matching(
        "a folder such as backups/geo, with letters, digits, '_' and '-'", "^[A-Za-z0-9_-][A-Za-z0-9_/-]{0,255}\\z");

    private readonly Dictionary<string, BackupDescription> _backups = new(StringComparer.Ordinal);
    private readonly string _folder;
    private readonly YamlSource _source;

    private DescriptionReader(string path) => (_folder, _source) = (Path.GetDirectoryName(Path.GetFullPath(path))!, new(path));

    /// <summary>Reads a file.</summary>
    /// <exception cref="SiloRefusedException">The description is not valid. The message has one line for each problem.</exception>
    public static ClusterDescription Read(string path)
    {
        var reader = new DescriptionReader(path);
        var description = reader.Cluster(reader._source.Load());
        SiloRefusedException.ThrowIfAny(reader._source.Errors);
        return description;
    }

    private ClusterDescription Cluster(YamlNode root)
    {
        var fields = _source.Map(root, "the description", ["image", "host", .. s_nodeFields, "backups", "regions"]);
        var image = fields.Text("image", s_image);
        var host = fields.Text("host", s_host);
        var defaults = Nodes(fields, new(1, null, null, null, null));
        var backups = Backups(fields, []);
        if (fields["regions"] is not YamlSequenceNode { Children.Count: > 0 } list)
        {
            _source.Add(fields["regions"] ?? root, "regions must be a list of at least one region");
            return new(image, host, []);
        }

        var regions = list.Select(node => Region(node, defaults, backups)).ToImmutableArray();
        var description = new ClusterDescription(image, host, regions);
        CheckNames(list, regions);
        CheckDatabases(list, description);
        return description;
    }

    private RegionDescription Region(YamlNode node, NodeDescription defaults, ImmutableArray<BackupDescription> backups)
    {
        var fields = _source.Map(node, "a region", ["name", "context", "zones", "pods", "postgres", .. s_nodeFields, "backups"]);
        var name = fields.Text("name", s_label);
        var zones = fields.Texts("zones", s_label with { Text = $"a list of zones, with names of {s_label.Text}" });
        foreach (var (at, zone) in zones)
        {
            if (SuffixOf(name, zone).Length > SuffixCharsMax)
            {
                _source.Add(
                    at, $"the names of region and zone are too long: '{SuffixOf(name, zone)}' has more than {SuffixCharsMax} letters");
            }
        }

        return new(
            name,
            fields.Text("context", s_authority with { Text = "the name of a context of kubectl" }, name)!,
            [.. zones.Select(zone => new ZoneDescription(zone.Text, SuffixOf(name, zone.Text)))],
            [.. fields.Texts("pods", s_pods).Select(static range => range.Text)],
            fields["postgres"] is { } postgres ? Postgres(postgres) : null,
            Nodes(fields, defaults),
            Backups(fields, backups));
    }

    // Several regions may list a location, but its name must mean the same storage on all nodes.
    private ImmutableArray<BackupDescription> Backups(YamlFields owner, ImmutableArray<BackupDescription> backups)
    {
        if (owner["backups"] is { } other and not YamlSequenceNode)
        {
            _source.Add(other, "backups must be a list of locations");
        }

        foreach (var node in owner["backups"] as YamlSequenceNode ?? [])
        {
            var fields = _source.Map(node, "a backup location", "name", "endpoint", "bucket", "prefix", "region", "secret");
            var name = fields.Text("name", s_label);
            var backup = new BackupDescription(
                name, fields.Text("endpoint", s_endpoint), fields.Text("bucket", s_bucket), fields.Text("prefix", s_prefix, null),
                fields.Text("region", s_name, null), fields.Text("secret", s_label, $"geo-backup-{name}")!);
            if (name.Length > 0 && !_backups.TryAdd(name, backup) && _backups[name] != backup)
            {
                _source.Add(node, $"there are two different backup locations with the name '{name}'");
            }

            backups = backups.Contains(backup) ? backups : backups.Add(backup);
        }

        return backups;
    }

    private static NodeDescription Nodes(YamlFields fields, NodeDescription defaults) => new(
        fields.Text("nodes", s_nodes, null) is { Length: > 0 } count ? int.Parse(count, CultureInfo.InvariantCulture) : defaults.Count,
        fields.Text("cpu", s_cpu, defaults.Cpu),
        fields.Text("memory", s_memory, defaults.Memory),
        fields.Text("storage", s_size, defaults.Storage),
        fields.Text("storageClass", s_label, defaults.StorageClass));

    private PostgresDescription Postgres(YamlNode node)
    {
        var fields = _source.Map(node, "postgres", "host", "port", "database", "user", "authority");
        var port = fields.Text("port", s_port, null);
        var authority = fields.Text("authority", s_authority, null) is { Length: > 0 } path ? Path.Combine(_folder, path) : null;
        if (authority is not null && !File.Exists(authority))
        {
            _source.Add(fields["authority"]!, $"the file {authority} does not exist");
        }

        return new(
            fields.Text("host", s_host),
            port is { Length: > 0 } ? int.Parse(port, CultureInfo.InvariantCulture) : PostgresDescription.DefaultPort,
            fields.Text("database", s_name, "geo")!,
            fields.Text("user", s_name, "geo")!,
            authority);
    }

    // A zone whose name does not begin with that of its region may exist in several regions.
    private static string SuffixOf(string region, string zone) =>
        zone.StartsWith(region, StringComparison.Ordinal) ? zone : $"{region}-{zone}";

    private void CheckNames(YamlSequenceNode list, ImmutableArray<RegionDescription> regions)
    {
        var known = new HashSet<string>(StringComparer.Ordinal);
        foreach (var (node, region) in list.Zip(regions))
        {
            if (!known.Add(region.Name))
            {
                _source.Add(node, $"there are two regions with the name '{region.Name}'");
            }

            foreach (var zone in region.Zones.Where(zone => !known.Add($"zone {zone.Suffix}")))
            {
                _source.Add(node, $"there are two zones with the name '{zone.Name}'");
            }
        }
    }

    private void CheckDatabases(YamlSequenceNode list, ClusterDescription description)
    {
        var databases = description.Databases.ToList();
        if (description.Regions.Length == 1)
        {
            if (databases.Count == 0)
            {
                _source.Add(list, "the region needs a PostgreSQL for the membership: add postgres to it");
            }

            return;
        }

        if (databases.Count < 3 || databases.Count > DatabasesMax || databases.Count % 2 == 0)
        {
            _source.Add(
                list,
                $"{databases.Count} regions have postgres; with several regions, 3, 5, 7 or {DatabasesMax} of them must have one, so that "
                + "the membership survives the loss of a region. For data in two regions, add a third region with one zone as the witness");
        }

        foreach (var same in databases.GroupBy(static one => (one.Database.Host, one.Database.Port, one.Database.Database)))
        {
            if (same.Count() > 1)
            {
                _source.Add(list, $"{string.Join(" and ", same.Select(static one => one.Region.Name))} have the same PostgreSQL database");
            }
        }
    }

    private static ValueRule Matching(string accepted, string pattern, Func<string, bool>? also = null) =>
        new(accepted, text => Regex.IsMatch(text, pattern) && (also is null || also(text)));

    private static bool IsNumber(string text, int most) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= 1 && number <= most;
}
