using System.Globalization;
using OrleansGeo.Primitives;

namespace OrleansGeo.Client;

/// <summary>A connection string, such as <c>Endpoints=https://a:7100,https://b:7100;Region=europe-west1;Database=shop</c>.</summary>
/// <param name="Endpoints">The addresses, separated by commas.</param>
/// <param name="Region">The region of the program; null if none is named.</param>
/// <param name="ApiKey">The API key; null if none is named.</param>
/// <param name="Database">The stored name of the database; null if none is named.</param>
/// <param name="RequestsMax">The most requests in flight; null for the default.</param>
internal sealed record GeoConnectionString(string Endpoints, string? Region, string? ApiKey, string? Database, int? RequestsMax)
{
    private static readonly string[] s_keys = ["Endpoints", "Region", "Database", "ApiKey", "RequestsMax"];

    private string[] Addresses => Endpoints.Split(',', StringSplitOptions.TrimEntries);

    /// <summary>Parses a connection string. No message repeats a value, because any part may be a misplaced secret.</summary>
    /// <exception cref="ArgumentException">The text is invalid.</exception>
    public static GeoConnectionString Parse(string? text)
    {
        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (i, part) in QuotedNames.Split(text ?? "", ';').Where(static part => !string.IsNullOrWhiteSpace(part)).Index())
        {
            if (part.Split('=', 2, StringSplitOptions.TrimEntries) is not [var name, var value]
                || Array.Find(s_keys, known => known.Equals(name, StringComparison.OrdinalIgnoreCase)) is not { } key)
            {
                throw Wrong($"part {i + 1} must begin with one of {string.Join("=, ", s_keys)}=");
            }

            if (!values.TryAdd(key, ValueOf(key, value)))
            {
                throw Wrong($"{key} is given twice");
            }
        }

        var parsed = new GeoConnectionString(
            values.GetValueOrDefault("Endpoints") ?? throw Wrong("Endpoints is missing"), values.GetValueOrDefault("Region"),
            values.GetValueOrDefault("ApiKey"), values.GetValueOrDefault("Database"),
            values.TryGetValue("RequestsMax", out var limit) ? ParseRequestsMax(limit) : null);
        if (parsed.Addresses.Any(static address => HttpGeoStoreOptions.ParseAddress(address) is null))
        {
            throw Wrong("Endpoints must be addresses that begin with http:// or https://, separated by commas");
        }

        return parsed;
    }

    public static ArgumentException Wrong(string why, string parameter = "connectionString") =>
        new($"The connection string of OrleansGeo is invalid: {why}.", parameter);

    /// <summary>Copies the endpoints, the region, the key and the limit to options.</summary>
    public void CopyTo(HttpGeoStoreOptions options)
    {
        (options.Region, options.ApiKey, options.RequestsMax) = (Region, ApiKey, RequestsMax ?? options.RequestsMax);
        foreach (var address in Addresses)
        {
            options.Endpoints.Add(new(address));
        }
    }

    // The generated text would show the key.
    public override string ToString() => Endpoints;

    // A database has its name of SQL, which may stand in double quotes.
    private static string ValueOf(string key, string written)
    {
        var value = key == nameof(Database) ? QuotedNames.Unquote(written) : written;
        if (value.Length == 0 || (value == written && value.AsSpan().ContainsAny('"', '\'')))
        {
            throw Wrong($"{key} needs a value, without quotes{(key == nameof(Database) ? " or wholly in double quotes" : "")}");
        }

        return key == nameof(Database) ? QualifiedNames.PartOf(value) : value;
    }

    private static int ParseRequestsMax(string text)
    {
        if (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            || !HttpGeoStoreOptions.IsRequestsMax(number))
        {
            throw Wrong("RequestsMax must be a whole number between 4 and 100000");
        }

        return number;
    }
}
