using System.Security.Cryptography;
using System.Text;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;
using OrleansGeo.Files;

namespace OrleansGeo.Api.Files;

/// <summary>
/// Writes the rows of a file, a few chunks at once, and reports their results in the order of the file. A chunk waits for earlier ones that
/// write the same rows, so that the last of several lines with one key wins.
/// </summary>
/// <param name="http">The request.</param>
/// <param name="store">The store.</param>
/// <param name="table">The table.</param>
/// <param name="report">Receives the results.</param>
/// <param name="name">The text from which idempotency keys are derived. A run with the same name writes no row a second time.</param>
internal sealed class ImportRun(HttpContext http, IGeoStore store, TableRef table, ImportReport report, string name)
{
    private const int SentMax = 4;

    private readonly Queue<(ImportChunk Chunk, Task<GeoResult<WriteResult>?[]> Results)> _sent = [];
    private GeoError? _stop;

    /// <summary>Writes all rows. Returns null, or the error at which the import stopped.</summary>
    public async Task<GeoError?> WriteAsync(RowFile file, WriteKind kind, bool stopsAtFailure)
    {
        foreach (var chunk in ImportChunk.Of(file, kind))
        {
            while (_sent.Count == (stopsAtFailure ? 1 : SentMax) || _sent.Any(sent => sent.Chunk.Overlaps(chunk)))
            {
                await ReportOldestAsync(stopsAtFailure);
            }

            if (_stop is null && !ApiKeyAuthentication.IsStillAllowed(http))
            {
                _stop = AtLine(Refusal.Wrong("Authorization", RefusedChanges.Code, "the API key has lost its right"), chunk.Rows[0].Line);
            }

            if (_stop is not null)
            {
                break;
            }

            _sent.Enqueue((chunk, SendAsync(chunk)));
        }

        while (_sent.Count > 0)
        {
            await ReportOldestAsync(stopsAtFailure);
        }

        return _stop is null ? null : _stop with
        {
            Detail = $"{_stop.Detail}. The import stopped; {report.Written} rows are known to be written.",
            Facts = _stop.Facts!.SetItem("written", $"{report.Written}").SetItem("failed", $"{report.Failed}"),
        };
    }

    /// <summary>Returns an error with the line at which it happened.</summary>
    public static GeoError AtLine(GeoError error, long line) => error with
    {
        Detail = $"line {line}: {error.Detail.TrimEnd('.')}",
        Facts = (error.Facts ?? ImmutableSortedDictionary<string, string>.Empty).SetItem("line", $"{line}"),
    };

    // A result is null if the row was not sent. An error of a whole batch is the result of each of its rows.
    private async Task<GeoResult<WriteResult>?[]> SendAsync(ImportChunk chunk)
    {
        var results = new GeoResult<WriteResult>?[chunk.Rows.Count];
        foreach (var (number, round) in chunk.Rounds.Index())
        {
            var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{name} {chunk.Number} {number}"));
            var key = $"import-{Convert.ToHexStringLower(hash.AsSpan(0, 16))}";
            ImmutableArray<RowWrite> writes = [.. round.Select(static one => one.Write)];
            var batch = await FileSteps.RunAsync(
                http, (options, cancellation) => store.WriteRowsAsync(table, writes, options with { IdempotencyKey = key }, cancellation),
                static listing => listing.Items.Select(static result => result.Error));
            for (var i = 0; i < round.Count; i++)
            {
                results[round[i].At] = batch.IsOk ? batch.Value.Items[i] with { Meta = batch.Meta } : new(null, batch.Error, batch.Meta);
            }

            if (round.Exists(one => EndsImport(results[one.At]!.Error)))
            {
                break;
            }
        }

        return results;
    }

    // Such a row may be written, or all further rows would fail too.
    private static bool EndsImport(GeoError? error) =>
        error is not null && (ProblemKinds.Of(error.Kind).Retryable || error is { Kind: GeoErrorKind.NotFound, Code: not "row-not-found" });

    private async Task ReportOldestAsync(bool stopsAtFailure)
    {
        var (chunk, sending) = _sent.Dequeue();
        foreach (var (row, result) in chunk.Rows.Zip(await sending))
        {
            if (row.Error is not null)
            {
                await report.AddFailureAsync(row);
            }
            else if (result is { IsOk: true })
            {
                report.AddWritten(result);
            }
            else if (result is not null)
            {
                _stop ??= stopsAtFailure || EndsImport(result.Error) ? AtLine(result.Error, row.Line) : null;
                if (!EndsImport(result.Error))
                {
                    await report.AddFailureAsync(new ImportFailureView(row.Line, null, result.Error.Code, result.Error.Detail));
                }
            }
        }

        if (_stop is null)
        {
            await report.ShowProgressAsync(chunk.Rows[^1].Line);
        }
    }
}
