using System.Globalization;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Postgres;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Resources;
using OrleansGeo.Files;
using OrleansGeo.Primitives;
using OrleansGeo.Sql;

namespace OrleansGeo.Api.Files;

/// <summary>
/// Inserts the rows of a file in one transaction, as the pieces of a large COPY. It reads the next piece while the node stores one. See
/// docs/adr/0069.
/// </summary>
/// <param name="http">The request.</param>
/// <param name="store">The store.</param>
/// <param name="table">The table.</param>
/// <param name="report">Receives the results.</param>
internal sealed class AtomicImportRun(HttpContext http, IGeoStore store, TableInfo table, ImportReport report)
{
    /// <summary>The query parameter that asks for it.</summary>
    public const string Option = "atomic";

    private const string RefusedCode = "import-refused";

    // The index entries of a piece are sorted together.
    private const int PieceRows = 50_000;
    private const int PieceChars = 8 << 20;

    private static readonly TimeSpan s_progressInterval = TimeSpan.FromSeconds(5);

    private readonly RequestOptions _options =
        GeoRequest.Of(http).Options with { Timeout = TimeSpan.FromMilliseconds(GeoRequest.TimeoutMsMax) };

    // Its block must take locks, and may wait for the users of the table for the time of a step.
    private SqlSession _session = new("", SqlSession.NoSettings.Add("lock_timeout", $"{(long)FileSteps.LimitOf(http).TotalMilliseconds}"))
    {
        Link = SqlSessionLink.WithoutConnection(),
        NeedsLocks = true,
    };

    private Task<GeoError?> _sent = Task.FromResult<GeoError?>(null);
    private int _pieces;
    private long _rows;
    private long _storedLine;

    /// <summary>Returns null, or the reason why a request cannot be atomic.</summary>
    /// <param name="request">The request.</param>
    /// <param name="table">Its table; null if that does not exist yet.</param>
    public static GeoError? RefusalOf(GeoRequest request, TableInfo? table) =>
        request.Query["mode"] is not (null or "insert") ? Conflicting("mode", "only inserts rows")
        : request.Query["onError"] == "continue" ? Conflicting("onError", "writes all rows or none")
        : request.Options.IdempotencyKey is not null ? Conflicting("Idempotency-Key", "keeps no record for a repeated request")
        : table?.Spec.Expiry is not null ? Refusal.NotSupported(Option, "An atomic import cannot write a table whose rows expire.")
        : null;

    /// <summary>Does the same for a file, before anything is created or copied for it.</summary>
    public static GeoError? RefusalOf(RowFile file) =>
        file.Repetition is { } repetition ? Unwritten(Refusal.Wrong("body", RefusedCode, repetition)) : null;

    /// <summary>Writes all rows, or none. Returns null, or the error.</summary>
    public async Task<GeoError?> WriteAsync(RowFile file)
    {
        try
        {
            var error = (await SendAsync(new("BEGIN ISOLATION LEVEL READ COMMITTED", [], []))).Error ?? await CopyAsync(file);
            if (error is not null)
            {
                return Unwritten(error);
            }

            return await CommitAsync();
        }
        finally
        {
            // The rollback needs the session after the last piece.
            await ((Task)_sent).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_session.Block is not null)
            {
                await store.ExecuteSqlBatchAsync(table.Database, BatchOf(new("ROLLBACK", [], [])), RequestOptions.Default, default);
            }
        }
    }

    private static GeoError Conflicting(string field, string why) =>
        Refusal.Malformed(field, "bad-parameter", $"An atomic import {why}. Leave out '{field}' or '{Option}'.");

    // The user has sent no SQL. A piece with an unknown outcome is certainly not committed.
    private static GeoError Unwritten(GeoError error)
    {
        error = error.Kind == GeoErrorKind.OutcomeUnknown ? new(GeoErrorKind.RegionUnavailable, "node-unreachable", "a node did not answer")
            : error.Facts?.GetValueOrDefault(SqlFacts.State) == PostgresError.LockNotAvailable
                ? new(GeoErrorKind.DeadlineExceeded, "deadline-exceeded", "other transactions have used the table for too long")
            : error.Code == SqlSessionLink.Missing.Code ? error with { Field = Option }
            : error.Field == "sql" ? error with { Code = RefusedCode, Field = "body" }
            : error;
        return error with { Detail = $"{error.Detail.TrimEnd('.')}. Nothing was written." };
    }

    // It returns no empty piece, which would copy the table in vain.
    private async IAsyncEnumerable<Piece> PiecesOfAsync(RowFile file)
    {
        var (piece, chars) = (new Piece([], []), 0L);
        foreach (var row in file.Read())
        {
            piece.Rows.Add(ImportChunk.WriteOf(row, file.Table, WriteKind.Insert));
            piece.Lines.Add(row.Line);
            if ((chars += ImportChunk.CharsOf(row)) >= PieceChars || piece.Rows.Count == PieceRows)
            {
                yield return piece;
                (piece, chars) = (new([], []), 0);
            }

            if (piece.Rows.Count % GeoLimits.BatchWritesMax == 0)
            {
                // The node's own work runs on the same threads.
                await Task.Yield();
                http.RequestAborted.ThrowIfCancellationRequested();
            }
        }

        if (piece.Rows.Count > 0)
        {
            yield return piece;
        }
    }

    private async Task<GeoError?> CopyAsync(RowFile file)
    {
        await foreach (var piece in PiecesOfAsync(file))
        {
            if (await AwaitPieceAsync() is { } error)
            {
                return error;
            }

            _sent = SendPieceAsync(piece, hasMore: true);
        }

        var failure = await AwaitPieceAsync();
        if (failure is not null || _pieces == 0)
        {
            return failure;
        }

        return await EndCopyAsync();
    }

    private Task<GeoError?> EndCopyAsync()
    {
        _sent = SendPieceAsync(new([], []), hasMore: false);
        return AwaitPieceAsync();
    }

    // A piece may wait for its table, copy it, or test all its rows. Meanwhile a proxy would close a silent connection.
    private async Task<GeoError?> AwaitPieceAsync()
    {
        var time = http.RequestServices.GetRequiredService<TimeProvider>();
        while (!_sent.IsCompleted)
        {
            await ((Task)_sent.WaitAsync(s_progressInterval, time)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await report.ShowProgressAsync(_storedLine);
        }

        return await _sent;
    }

    private async Task<GeoError?> SendPieceAsync(Piece piece, bool hasMore)
    {
        if (!ApiKeyAuthentication.IsStillAllowed(http))
        {
            return ImportRun.LostRight;
        }

        var (schema, name) = (QualifiedNames.SchemaOf(table.Spec.Name), QualifiedNames.LocalOf(table.Spec.Name));
        var (error, _) = await SendAsync(new($"COPY {QuotedNames.Quote(schema)}.{QuotedNames.Quote(name)} FROM STDIN", [], [])
        {
            CopyData = new([]) { Rows = [.. piece.Rows], Piece = _pieces++, HasMore = hasMore },
        });
        if (error is null)
        {
            (_rows, _storedLine) = (_rows + piece.Rows.Count, piece.Lines.LastOrDefault(_storedLine));
        }

        return error?.Facts?.GetValueOrDefault(SqlCopyData.RowFact) is not { } position ? error : ImportRun.AtLine(
            error with { Facts = error.Facts.Remove(SqlCopyData.RowFact) }, piece.Lines[int.Parse(position, CultureInfo.InvariantCulture)]);
    }

    private async Task<GeoError?> CommitAsync()
    {
        var (error, meta) = await SendAsync(new("COMMIT", [], []));
        if (error is null)
        {
            report.AddCommitted(_rows, meta);
        }

        return error is null ? null
            : error.Kind != GeoErrorKind.OutcomeUnknown ? Unwritten(error)
            : error with { Detail = $"{error.Detail.TrimEnd('.')}. Either all rows are written, or none." };
    }

    private async Task<(GeoError? Error, ResponseMeta Meta)> SendAsync(SqlCommand command)
    {
        var result = await store.ExecuteSqlBatchAsync(table.Database, BatchOf(command), _options, http.RequestAborted);
        _session = result.Value?.Session ?? _session;
        return (result.Error ?? result.Value!.Error, result.Meta);
    }

    private SqlBatch BatchOf(SqlCommand command)
    {
        var quota = OpenTransactionEndpoints.WithCaller(new(), http);
        return new(_session, [command])
        {
            MayPause = true,
            NeedsToken = true,
            Rights = Credential.Of(http)?.SqlRightsIn(table.Database) ?? SqlRights.All,
            Caller = quota.Caller,
            CallerOpenMax = quota.CallerOpenMax,
        };
    }

    /// <summary>Inserts, and the line of each.</summary>
    private sealed record Piece(List<RowWrite> Rows, List<long> Lines);
}
