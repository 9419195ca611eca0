using System.Text.Json;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Requests;

/// <summary>Reads the options of a new open transaction from JSON.</summary>
internal static class OpenTransactionReader
{
    private static readonly (string Word, TransactionIsolation Value)[] s_isolations =
        [("serializable", TransactionIsolation.Serializable), ("strict", TransactionIsolation.Strict)];

    /// <summary>Reads the body.</summary>
    public static TransactionBegin Begin(JsonMembers members) =>
        new(Isolation(members), members.Flag("readOnly") ?? false, AsOf(members), IdleTimeout(members));

    /// <summary>Returns the isolation level that a body requests.</summary>
    public static TransactionIsolation Isolation(JsonMembers members) =>
        members.Choice("isolation", s_isolations) ?? TransactionIsolation.Serializable;

    private static HlcTimestamp? AsOf(JsonMembers members)
    {
        if (members.Text("asOf") is not { } text)
        {
            return null;
        }

        if (!ConsistencyHeader.TryTimestamp(text, out var timestamp))
        {
            members.Refuse("asOf", "bad-timestamp", $"must be a version or an RFC 3339 time, not {DatumText.Quote(text)}.");
        }

        return timestamp;
    }

    private static TimeSpan? IdleTimeout(JsonMembers members)
    {
        if (members.Element("idleTimeoutMs") is not { } given)
        {
            return null;
        }

        if (given.ValueKind == JsonValueKind.Number && given.TryGetInt32(out var millis) && millis > 0
            && millis <= GeoLimits.IdleTimeoutMax.TotalMilliseconds)
        {
            return TimeSpan.FromMilliseconds(millis);
        }

        members.Refuse(
            "idleTimeoutMs", "bad-idle-timeout",
            $"must be a whole number between 1 and {(long)GeoLimits.IdleTimeoutMax.TotalMilliseconds}.");
        return null;
    }
}
