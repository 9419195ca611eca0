using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Access.Callers;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Resources;
using OrleansGeo.Ranges;

namespace OrleansGeo.Tests.Api.Limits;

public sealed class LimitsPageTests
{
    private static readonly NodeOptions s_node = new() { Name = "n", Region = "r", Zone = "z" };

    // The row of the page for each limit of the contract.
    private static readonly Dictionary<string, string> s_contract = new(StringComparer.Ordinal)
    {
        [nameof(GeoLimits.KeyBytesMax)] = "key, as it is stored",
        [nameof(GeoLimits.RowBytesMax)] = "row, as it is stored",
        [nameof(GeoLimits.LargeRowBytesMax)] = "row, as it is stored",
        [nameof(GeoLimits.PageRowsMax)] = "rows of a page",
        [nameof(GeoLimits.PageBytesMax)] = "bytes of a page",
        [nameof(GeoLimits.NameCharsMax)] = "length of a name",
        [nameof(GeoLimits.ColumnsMax)] = "columns of a table",
        [nameof(GeoLimits.FormerNamesMax)] = "former names of a table, and of a column",
        [nameof(GeoLimits.KeyColumnsMax)] = "columns of a key, and of an index",
        [nameof(GeoLimits.IndexesMax)] = "indexes of a table",
        [nameof(GeoLimits.ChecksMax)] = "checks of a table",
        [nameof(GeoLimits.ForeignKeysMax)] = "foreign keys of a table",
        [nameof(GeoLimits.CascadeDepthMax)] = "levels through which the actions of foreign keys pass",
        [nameof(GeoLimits.ExpressionBytesMax)] = "expressions of the checks, defaults and indexes of a table, together",
        [nameof(GeoLimits.IndexFindingsMax)] = "rows that the verification of an index names",
        [nameof(GeoLimits.TransactionStepsMax)] = "reads, conditions and writes of a transaction, or of a step, each",
        [nameof(GeoLimits.TransactionBytesMax)] = "bytes of keys and values that a transaction writes",
        [nameof(GeoLimits.TransactionReadsMax)] = "rows, and spans of scans, that an open transaction reads, each",
        [nameof(GeoLimits.SavepointsMax)] = "savepoints of an open transaction",
        [nameof(GeoLimits.IdleTimeoutDefault)] = "time for which an open transaction may be idle",
        [nameof(GeoLimits.IdleTimeoutMax)] = "time for which an open transaction may be idle",
        [nameof(GeoLimits.KeepVersionsMin)] = "time for which a table keeps old versions",
        [nameof(GeoLimits.KeepVersionsMax)] = "time for which a table keeps old versions",
        [nameof(GeoLimits.OperationsMax)] = "operations that run at the same time",
        [nameof(GeoLimits.EndedOperationsMax)] = "operations that are kept after their end",
        [nameof(GeoLimits.OperationsKept)] = "time for which an operation is kept after its end",
        [nameof(GeoLimits.ShortfallsMax)] = "reasons that `/v1/survival` names",
        [nameof(GeoLimits.BatchWritesMax)] = "writes of a batch",
        [nameof(GeoLimits.IdempotencyKeyCharsMax)] = "length of an `Idempotency-Key`",
    };

    [Fact]
    public void Page_lists_every_limit_of_the_contract()
    {
        foreach (var limit in typeof(GeoLimits).GetFields(BindingFlags.Public | BindingFlags.Static))
        {
            Assert.True(s_contract.TryGetValue(limit.Name, out var row), $"docs/limits.md has no row for {limit.Name}");
            var value = limit.GetValue(null)!;
            IsInPage(row, limit.Name.Contains("Bytes", StringComparison.Ordinal) ? Bytes((int)value) : Show(value));
        }
    }

    [Fact]
    public void Page_lists_the_limits_of_the_interface_and_of_nodes()
    {
        IsInPage("body with one row, or of a batch", Bytes(JsonBody.RowBytesMax));
        IsInPage("body of a transaction or its steps, or for `/v1/explain` or `/sql`", Bytes(JsonBody.BatchBytesMax));
        IsInPage("body from the .NET client", Bytes(StoreEndpoints.BodyBytesMax));
        IsInPage("failed rows in the JSON report of an import", Show(OrleansGeo.Api.Files.ImportReport.FailuresMax));
        IsInPage("any other body", Bytes(JsonBody.SpecBytesMax));
        IsInPage("members of an object that is not a row or a `json` value", Show(JsonMembers.MembersMax));
        IsInPage("time that a request may take", Show(GeoRequest.TimeoutMsMax));
        IsInPage("conditions in `where`", Show(ScanCondition.ComparisonsMax));
        IsInPage("levels of parentheses, and of alternating `or` and `and`, in `where`", Show(ScanCondition.DepthMax));
        IsInPage("levels of a `json` value", Show(DatumJson.DepthMax));
        IsInPage("digits of a number in a `json` value", Show(DatumNumber.DigitsMax));
        IsInPage("reads, and writes, that wait for a row, each", Show(s_node.LatchWaitersMax));
        IsInPage("writes that are being replicated", Show(s_node.ProposalsMax));
        IsInPage("requests that wait for a lease or a timestamp", Show(s_node.ParkedMax));
        IsInPage("size, if it cannot be split", Bytes(s_node.OversizedBytes));
        IsInPage("bytes that undecided transactions have written", Bytes(s_node.IntentBytesMax));
        IsInPage("bytes that the open transactions of a node have read and written", Bytes(s_node.OpenTransactionBytesMax));
        IsInPage(
            "age at which old versions can be read, by default", $"{s_node.VersionRetentionMs / 3_600_000} hours");
        IsInPage("API keys of a file", Show(ApiKeyRing.KeysMax));
        IsInPage("connections of an address", Show(new CallerLimits().ConnectionsMax));
        IsInPage("requests that are being answered", Show(new CallerLimits().RequestsMax));
        IsInPage("bytes of their bodies and answers", Bytes(new CallerLimits().BytesMax));
    }

    private static void IsInPage(string row, string value, [CallerFilePath] string here = "")
    {
        var page = Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "..", "docs", "limits.md");
        var line = File.ReadLines(page).FirstOrDefault(line => line.StartsWith($"| {row} |", StringComparison.Ordinal));
        Assert.True(line is not null, $"docs/limits.md has no row '{row}'");
        Assert.True(
            line.Split('|')[2].Contains(value, StringComparison.Ordinal), $"docs/limits.md: the limit is {value}, not as in '{line}'");
    }

    private static string Bytes(long bytes) =>
        bytes % (1024 * 1024) == 0 ? $"{bytes / 1024 / 1024} MiB" : Invariant($"{bytes / 1024:N0} KiB");

    private static string Show(object value) => value switch
    {
        TimeSpan { TotalDays: > 1 } time => $"{time.TotalDays} days",
        TimeSpan { TotalHours: >= 1 } time => $"{time.TotalHours} hours",
        TimeSpan { TotalMinutes: >= 1 } time => $"{time.TotalMinutes} minutes",
        TimeSpan time => $"{time.TotalSeconds} s",
        _ => Invariant($"{value:N0}"),
    };

    private static string Invariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
