using System.Data.Common;
using System.Text.RegularExpressions;
using Dapper;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace OrleansGeo.Samples.EfCore;

/// <summary>Asks after each command and each commit how many round trips between regions it has needed. It serves one request.</summary>
internal sealed partial class RoundTripLog : DbCommandInterceptor, IDbTransactionInterceptor
{
    private const string Question = "SHOW geo.round_trips";

    private readonly List<string> _entries = [];

    [GeneratedRegex("""(?<=(FROM|JOIN|INTO|UPDATE) ")\w+""", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex TableNames { get; }

    // The reader is closed by now, and its connection is still open.
    public override InterceptionResult DataReaderDisposing(
        DbCommand command, DataReaderDisposingEventData eventData, InterceptionResult result)
    {
        var verb = command.CommandText.StartsWith("SELECT", StringComparison.Ordinal) ? "read" : "write";
        var tables = string.Join(" and ", TableNames.Matches(command.CommandText).Select(name => name.Value));
        _entries.Add($"{verb} {tables} {command.Connection!.ExecuteScalar<int>(Question)}");
        return result;
    }

    public async Task TransactionCommittedAsync(
        DbTransaction transaction, TransactionEndEventData eventData, CancellationToken cancellationToken = default)
    {
        var connection = eventData.Context!.Database.GetDbConnection();
        _entries.Add($"commit {await connection.ExecuteScalarAsync<int>(Question)}");
    }

    public override string ToString() => string.Join(", ", _entries);
}
