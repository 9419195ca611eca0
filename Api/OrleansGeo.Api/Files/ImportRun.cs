using System.Security.Cryptography;
using System.Text;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;
using OrleansGeo.Files;
using OrleansGeo.Files.Ordering;

namespace OrleansGeo.Api.Files;

/// <summary>
/// Writes the rows of a file, a few chunks at once, and reports their results in the order of the rows. A chunk waits for earlier ones that
/// write the same rows, so that the last of several lines with one key wins.
/// </summary>
/// <param name="http">The request.</param>
/// <param name="store">The store.</param>
/// <param name="table">The table.</param>
/// <param name="report">Receives the results.</param>
/// <param name="order">The rows.</param>
internal sealed class ImportRun(HttpContext http, IGeoStore store, TableRef table, ImportReport report, WriteOrder order)
{
    private const int SentMax = 4;

    private readonly Queue<(ImportChunk Chunk, Task<ChunkResult> Result)> _sent = [];
    private GeoError? _stop;
    private bool _isCompleting;

    /// <summary>The error of an import whose key may no longer write.</summary>
    public static GeoError LostRight { get; } = Refusal.Wrong("Authorization", RefusedChanges.Code, "the API key has lost its right");

    /// <summary>The text from which idempotency keys are derived. A run with the same name writes no row a second time.</summary>
    public required string Name { get; init; }

    /// <summary>True if no chunk follows one with a row that the table has refused.</summary>
    public required bool StopsAtFailure { get; init; }

    /// <summary>Writes all rows. Returns null, or the error at which the import stopped.</summary>
    public async Task<GeoError?> WriteAsync(RowFile file, WriteKind kind)
    {
        // A row may need one of an earlier chunk as its parent.
        var sentMax = StopsAtFailure || !file.Table.SelfReferences.IsEmpty ? 1 : SentMax;
        await WriteAsync(ImportChunk.Of(file, order.Read(), kind), sentMax);
        if (_stop is null)
        {
            _isCompleting = true;
            await WriteAsync(ImportChunk.Of(file, order.ReadCompletions(), WriteKind.Merge), sentMax);
        }

        var incomplete = order.HasIncompleteRows ? " Rows in cycles may still lack a reference." : "";
        return _stop is null ? null : _stop with
        {
            Detail = $"{_stop.Detail}. The import stopped; {report.Written} rows are known to be written.{incomplete}",
            Facts = _stop.Facts!.SetItem("written", $"{report.Written}").SetItem("created", $"{report.Created}")
                .SetItem("replaced", $"{report.Replaced}").SetItem("failed", $"{report.Failed}"),
        };
    }

    private async Task WriteAsync(IEnumerable<ImportChunk> chunks, int sentMax)
    {
        foreach (var chunk in chunks)
        {
            while (_sent.Count == sentMax || _sent.Any(sent => sent.Chunk.Overlaps(chunk)))
            {
                await ReportOldestAsync();
            }

            if (_stop is null && !ApiKeyAuthentication.IsStillAllowed(http))
            {
                _stop = AtLine(LostRight, chunk.Rows[0].Line);
            }

            if (_stop is not null)
            {
                break;
            }

            _sent.Enqueue((chunk, SendAsync(chunk)));
        }

        while (_sent.Count > 0)
        {
            await ReportOldestAsync();
        }
    }

    /// <summary>Returns an error with the line at which it happened.</summary>
    public static GeoError AtLine(GeoError error, long line) => error with
    {
        Detail = $"line {line}: {error.Detail.TrimEnd('.')}",
        Facts = (error.Facts ?? ImmutableSortedDictionary<string, string>.Empty).SetItem("line", $"{line}"),
    };

    // An error of a whole batch is the error of each of its rows.
    private async Task<ChunkResult> SendAsync(ImportChunk chunk)
    {
        var result = new ChunkResult([], new GeoError?[chunk.Rows.Count]);
        foreach (var (number, round) in chunk.Rounds.Index())
        {
            var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{Name} {chunk.Number} {number}{(_isCompleting ? " completion" : "")}"));
            var key = $"import-{Convert.ToHexStringLower(hash.AsSpan(0, 16))}";
            ImmutableArray<RowWrite> writes = [.. round.Select(static one => one.Write)];
            var batch = await FileSteps.RunAsync(
                http, (options, cancellation) => store.ImportRowsAsync(table, writes, options with { IdempotencyKey = key }, cancellation),
                static imported => imported.Failures.Select(static failure => failure.Error));
            result.Batches.AddRange(batch.IsOk ? [batch] : []);
            var failures = batch.IsOk ? batch.Value.Failures : [.. round.Select((_, position) => new FailedWrite(position, batch.Error))];
            foreach (var (position, error) in failures)
            {
                result.Errors[round[position].At] = error;
            }

            if (failures.Any(static failure => EndsImport(failure.Error)))
            {
                break;
            }
        }

        return result;
    }

    // Such a row may be written, or all further rows would fail too.
    private static bool EndsImport(GeoError? error) => error is not null
        && (ProblemKinds.Of(error.Kind).Retryable
            || error is { Kind: GeoErrorKind.NotFound, Code: not "row-not-found" } or { Code: "upgrade-needed" });

    private async Task ReportOldestAsync()
    {
        var (chunk, sending) = _sent.Dequeue();
        var (batches, errors) = await sending;
        batches.ForEach(_isCompleting ? report.AddCompleted : report.AddWritten);
        foreach (var (row, error) in chunk.Rows.Zip(errors))
        {
            if (row.Error is not null)
            {
                await report.AddFailureAsync(row);
            }
            else if (error is not null)
            {
                _stop ??= StopsAtFailure || EndsImport(error) ? AtLine(error, row.Line) : null;
                if (!EndsImport(error))
                {
                    await ReportRefusedAsync(row, error);
                }
            }
        }

        if (_stop is null)
        {
            await report.ShowProgressAsync(chunk.Rows[^1].Line);
        }
    }

    private Task ReportRefusedAsync(FileRow row, GeoError error)
    {
        if (row.IncompleteId is { } id)
        {
            order.NoteRefused(id);
        }

        var failure = new ImportFailureView(row.Line, null, error.Code, error.Detail);
        return _isCompleting ? report.AddIncompleteAsync(failure) : report.AddFailureAsync(failure);
    }

    /// <summary>The answers to the rounds of a chunk that were sent, and the error of each row that has failed.</summary>
    private sealed record ChunkResult(List<GeoResult<ImportedRows>> Batches, GeoError?[] Errors);
}
