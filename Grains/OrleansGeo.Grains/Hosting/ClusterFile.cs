using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using OrleansGeo.Hosting;
using OrleansGeo.Primitives;

namespace OrleansGeo.Grains;

/// <summary>One of the first nodes of a cluster.</summary>
internal sealed record SeedNode(int Id, string Name, string Region, string Zone, string? HttpAddress);

/// <summary>The file with the definition of a cluster. All its seed nodes get the same file. It contains the cluster's secret.</summary>
internal sealed record ClusterFile(string ClusterId, string TokenSecret, ImmutableArray<SeedNode> Seeds)
{
    private const int SecretBytes = 32;

    /// <summary>Creates a cluster of these nodes.</summary>
    public static ClusterFile New(string? clusterId, IEnumerable<SeedNode> seeds) => new(
        clusterId ?? $"geo-{Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(6))}",
        Convert.ToBase64String(RandomNumberGenerator.GetBytes(SecretBytes)),
        [.. seeds]);

    /// <summary>Reads a file.</summary>
    /// <exception cref="NodeRefusedException">The file does not exist, or is not a valid cluster file.</exception>
    public static ClusterFile Read(string path)
    {
        try
        {
            return Parse(File.ReadAllText(path), path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new NodeRefusedException($"The cluster file {path} cannot be read: {failure.Message}");
        }
    }

    /// <summary>Parses the content of a file. Error messages name the source.</summary>
    /// <exception cref="NodeRefusedException">The text is not a valid cluster file.</exception>
    public static ClusterFile Parse(string text, string from)
    {
        try
        {
            var file = JsonSerializer.Deserialize(text, ClusterFileJson.Default.ClusterFile)
                ?? throw new NodeRefusedException($"The cluster file {from} is empty.");
            if (file.Wrong() is { } wrong)
            {
                throw new NodeRefusedException($"The cluster file {from} cannot be used: {wrong}");
            }

            return file;
        }
        catch (JsonException failure)
        {
            throw new NodeRefusedException($"The cluster file {from} cannot be read: {failure.Message}");
        }
    }

    /// <summary>Returns the content of the file. Equal clusters have equal texts.</summary>
    public string ToText() => JsonSerializer.Serialize(this, ClusterFileJson.Default.ClusterFile);

    /// <summary>
    /// Writes the file, readable only by its owner. An existing file is never replaced, because a cluster may have been created with it.
    /// </summary>
    /// <exception cref="NodeRefusedException">The file exists or cannot be written.</exception>
    public void Write(string path)
    {
        try
        {
            var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
            if (!OperatingSystem.IsWindows())
            {
                options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
            }

            using var file = new FileStream(path, options);
            JsonSerializer.Serialize(file, this, ClusterFileJson.Default.ClusterFile);
            file.Flush(flushToDisk: true);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new NodeRefusedException($"The cluster file {path} cannot be created: {failure.Message}");
        }
    }

    /// <summary>Converts the file to the cluster definition of the engine.</summary>
    public ClusterSeed ToSeed() => new(
        ClusterId,
        Convert.FromBase64String(TokenSecret),
        [.. Seeds.Select(seed => new NodeRecord(new NodeId(seed.Id), seed.Name, seed.Region, seed.Zone, seed.HttpAddress))]);

    /// <summary>Returns an error if the content is invalid, or null.</summary>
    public string? Wrong()
    {
        var secret = new byte[SecretBytes + 1];
        if (string.IsNullOrWhiteSpace(ClusterId))
        {
            return "it has no cluster id.";
        }

        if (TokenSecret is null || !Convert.TryFromBase64String(TokenSecret, secret, out var length) || length != SecretBytes)
        {
            return $"its token secret must be {SecretBytes} bytes in base64.";
        }

        if (Seeds.IsDefaultOrEmpty)
        {
            return "it has no seed node.";
        }

        return Seeds.Select(WrongWith).FirstOrDefault(wrong => wrong is not null)
            ?? Twice("name", Seeds.Select(seed => seed.Name)) ?? Twice("id", Seeds.Select(seed => $"{seed.Id}"));
    }

    private static string? WrongWith(SeedNode? seed) =>
        seed is null ? "a seed node is null."
        : seed.Id < 1 ? $"node {seed.Name} has the id {seed.Id}; ids start at 1."
        : NodeRecord.IsLabel(seed.Name) && NodeRecord.IsLabel(seed.Region) && NodeRecord.IsLabel(seed.Zone) ? null
        : $"node {seed.Id} needs a name, a region and a zone of {NodeRecord.LabelRule}.";

    private static string? Twice(string what, IEnumerable<string> values) =>
        values.GroupBy(value => value, StringComparer.Ordinal).FirstOrDefault(same => same.Count() > 1) is { Key: var twice }
            ? $"two nodes have the {what} {twice}."
            : null;
}

/// <summary>The JSON format of the file.</summary>
[JsonSourceGenerationOptions(
    WriteIndented = true,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow)]
[JsonSerializable(typeof(ClusterFile))]
internal sealed partial class ClusterFileJson : JsonSerializerContext;
