using System.Text.Json;

namespace OrleansGeo.Api.Requests;

/// <summary>Reads the expiry of a table from JSON. The store checks the column.</summary>
internal static class ExpiryReader
{
    private const string After = "afterSeconds";

    /// <summary>Reads a rule.</summary>
    public static TableExpiry? Read(JsonElement body, string path, out GeoError? error)
    {
        var members = new JsonMembers(body, path);
        var (column, seconds) = (members.Text("column"), 0L);
        var max = (long)TableExpiry.AfterMax.TotalSeconds;
        if (members.Element(After) is { } given
            && !(given.ValueKind == JsonValueKind.Number && given.TryGetInt64(out seconds) && seconds >= 0 && seconds <= max))
        {
            members.Refuse(Refusal.Wrong(
                members.PathOf(After), "bad-expiry", $"'{members.PathOf(After)}' must be a whole number between 0 and {max}."));
        }

        error = members.Finish();
        return error is null ? new(column, TimeSpan.FromSeconds(seconds)) : null;
    }

    /// <summary>Reads the member <c>expiry</c> of a table; null if there is none.</summary>
    public static TableExpiry? Read(JsonMembers table)
    {
        if (table.Element("expiry") is not { } given)
        {
            return null;
        }

        var expiry = Read(given, table.PathOf("expiry"), out var error);
        table.Refuse(error);
        return expiry;
    }
}
