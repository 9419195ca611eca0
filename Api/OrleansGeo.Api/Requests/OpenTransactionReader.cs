using System.Text.Json;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Requests;

/// <summary>Reads the options of a new open transaction from JSON.</summary>
internal static class OpenTransactionReader
{
    private static readonly (string Word, TransactionIsolation Value)[] s_isolations =
        [("serializable", TransactionIsolation.Serializable), ("strict", TransactionIsolation.Strict)];

    /// <summary>Reads the body. Returns null and an error if it is invalid.</summary>
    public static TransactionBegin? Begin(JsonElement body, out GeoError? error)
    {
        var members = new JsonMembers(body);
        var isolation = Isolation(members);
        var readOnly = members.Flag("readOnly") ?? false;
        var asOf = AsOf(members);
        var idle = IdleTimeout(members);
        error = members.Finish();
        return error is null ? new(isolation, readOnly, asOf, idle) : null;
    }

    /// <summary>Returns the isolation level that a body requests.</summary>
    public static TransactionIsolation Isolation(JsonMembers members) =>
        members.Choice("isolation", s_isolations) ?? TransactionIsolation.Serializable;

    private static HlcTimestamp? AsOf(JsonMembers members)
    {
        if (members.Text("asOf") is not { } text)
        {
            return null;
        }

        if (!HlcTimestamp.TryParse(text, out var timestamp))
        {
            members.Refuse(Refusal.Wrong(
                "asOf", "bad-timestamp", $"'asOf' must be a timestamp from an earlier response, not {DatumText.Quote(text)}."));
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

        members.Refuse(Refusal.Wrong(
            "idleTimeoutMs", "bad-idle-timeout",
            $"'idleTimeoutMs' must be a whole number between 1 and {(long)GeoLimits.IdleTimeoutMax.TotalMilliseconds}."));
        return null;
    }
}
