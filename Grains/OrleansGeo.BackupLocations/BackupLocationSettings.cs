using System.Web;

namespace OrleansGeo.BackupLocations;

/// <summary>Reads the backup locations in the settings of a node. Errors never repeat a setting, in case a user put a key there.</summary>
internal static class BackupLocationSettings
{
    private const string S3Form = "s3://BUCKET/PREFIX?endpoint=URL&keys=FILE, optionally with &region=REGION";

    /// <summary>Returns an error message for each invalid setting.</summary>
    public static IEnumerable<string> Wrong(IEnumerable<string> settings)
    {
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var setting in settings)
        {
            if (setting.Split('=', 2) is not [var name, var place] || !NodeRecord.IsLabel(name))
            {
                yield return $"a location must have the form NAME=PLACE, with a name of {NodeRecord.LabelRule}";
            }
            else if (!names.Add(name))
            {
                yield return $"{name} is given twice";
            }
            else if (Open(place) is null)
            {
                yield return $"{name} must be the absolute path of a folder, or {S3Form}";
            }
        }
    }

    /// <summary>Returns the locations by name. The settings must be valid. Nothing is read or called yet.</summary>
    public static ImmutableSortedDictionary<string, IBackupLocation> Open(IEnumerable<string> settings) =>
        settings.Select(static setting => setting.Split('=', 2))
            .ToImmutableSortedDictionary(static parts => parts[0], static parts => Open(parts[1])!, StringComparer.Ordinal);

    private static IBackupLocation? Open(string place) =>
        Path.IsPathFullyQualified(place) && !place.Contains('\0') ? new FolderLocation(place)
        : AddressOf(place) is { } address ? new S3Location(address, TimeProvider.System)
        : null;

    private static S3Address? AddressOf(string place)
    {
        if (!Uri.TryCreate(place, UriKind.Absolute, out var url) || url is not { Scheme: "s3", UserInfo: "", Host.Length: > 0, Port: -1 })
        {
            return null;
        }

        var query = HttpUtility.ParseQueryString(url.Query);
        var prefix = Uri.UnescapeDataString(url.AbsolutePath).Trim('/');
        return Array.TrueForAll(query.AllKeys, static key => key is "endpoint" or "keys" or "region")
            && Uri.TryCreate(query["endpoint"], UriKind.Absolute, out var endpoint)
            && endpoint is { Scheme: "http" or "https", UserInfo: "" }
            && query["keys"] is { Length: > 0 } keys
            ? new(endpoint, query["region"] ?? "us-east-1", url.Host, prefix.Length == 0 ? prefix : prefix + "/", keys)
            : null;
    }
}
