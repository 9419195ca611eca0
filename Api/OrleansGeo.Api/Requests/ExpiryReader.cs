using System.Text.Json;

namespace OrleansGeo.Api.Requests;

/// <summary>Reads the expiry of a table from JSON. The store checks the column.</summary>
internal static class ExpiryReader
{
    private const string After = "afterSeconds";

    /// <summary>Reads a rule.</summary>
    public static TableExpiry Read(JsonMembers members)
    {
        var (column, seconds) = (members.Text("column"), 0L);
        var max = (long)TableExpiry.AfterMax.TotalSeconds;
        if (members.Element(After) is { } given
            && !(given.ValueKind == JsonValueKind.Number && given.TryGetInt64(out seconds) && seconds >= 0 && seconds <= max))
        {
            members.Refuse(After, "bad-expiry", $"must be a whole number between 0 and {max}.");
            seconds = 0;
        }

        return new(column, TimeSpan.FromSeconds(seconds));
    }
}
