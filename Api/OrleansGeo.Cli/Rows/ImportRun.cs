using OrleansGeo.Cli.Commands;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;
using OrleansGeo.Files.Ordering;

namespace OrleansGeo.Cli.Rows;

/// <summary>
/// Writes a few batches at once, and counts their results in the order of the rows. A batch waits for earlier ones that write the same
/// rows, so that the last of several lines with one key wins. The read <c>begun</c> precedes all writes: its timestamp tells new rows
/// from those of an earlier import.
/// </summary>
internal sealed class ImportRun(
    CliSession session, TableSchema schema, RestReply begun, FileStream content, LineSet chosen, WriteOrder order)
{
    /// <summary>The number of wrong or refused rows at which an import stops.</summary>
    public const int RefusedMax = 20;

    private const int SentMax = 4;
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    private readonly Queue<SentBatch> _sent = [];
    private readonly List<int> _refused = [];
    private readonly List<(int Line, ImportBatch Batch, CommandFailedException Reason)> _wrong = [];
    private int _written;

    // The number of written rows whose key was new; null if an answer has not told it, as for merges and increments.
    private int? _created = 0;
    private int _earlier;
    private int _line;
    private bool _isCompleting;

    public async Task WriteAsync(string mode, string run)
    {
        using var progress = new ProgressLine(session.Host);
        try
        {
            await WriteAsync(ImportBatch.Of(order.Read(), schema, mode, run), progress);
            _isCompleting = true;
            await WriteAsync(ImportBatch.Of(order.ReadCompletions(), schema, "merge", run), progress);
        }
        catch (Exception stopped) when (stopped is OperationCanceledException or CommandFailedException { IsTemporary: true })
        {
            progress.Clear();
            session.WriteMessage($"{Summary()} The import was interrupted after line {_line}. "
                + "Run the same command again within 24 hours: no row is written twice.");
            throw;
        }

        progress.Clear();
        ThrowIfStopped();
        session.WriteMessage(Summary());
        if (_earlier > 0)
        {
            session.WriteMessage($"{RowsWere(_earlier)} written by an earlier import of this file. To write them again, add --run 2.");
        }

        if (_refused.Count > 0)
        {
            throw new CommandFailedException(
                ExitCodes.Failed, $"{RowsWere(_refused.Count)} refused",
                $"correct these lines and import only them with --lines {LineSet.Of(_refused.Order())}");
        }
    }

    // If the order is changed, no line divides the rows that were sent from the others.
    private bool IsStopped => _wrong.Count > 0 || (_refused.Count >= RefusedMax && !order.IsChanged);

    private async Task WriteAsync(IEnumerable<ImportBatch> batches, ProgressLine progress)
    {
        foreach (var batch in batches)
        {
            await SendAsync(batch, progress);
            if (IsStopped)
            {
                break;
            }
        }

        await CountAsync(progress, static () => true);
    }

    private string Summary() => _written > 0 && _created is { } created
        ? $"{RowsWere(_written)} written: {created:N0} new, {_written - created:N0} replaced."
        : $"{RowsWere(_written)} written.";

    private static string RowsWere(long count) => count == 1 ? "1 row was" : $"{count:N0} rows were";

    // Names the lines that are not written yet. The batches that were sent before the import stopped are counted.
    private void ThrowIfStopped()
    {
        if (!IsStopped)
        {
            return;
        }

        var rest = _wrong.Aggregate(LineSet.Of(_refused), static (open, wrong) => open.And(wrong.Batch.Lines[0], wrong.Batch.Lines[^1]))
            .And(_line + 1).Intersect(chosen);
        var advice = order.IsChanged ? "import the file again" : $"import the rest with --lines {rest}";
        throw _wrong is [var (line, _, reason), ..]
            ? new CommandFailedException(
                reason.Code, $"{Summary()} The import stopped, because line {line} is wrong: {reason.Message}",
                $"correct the line and {advice}")
            : new CommandFailedException(
                ExitCodes.Failed, $"{Summary()} The import stopped after line {_line}, because too many rows were refused",
                $"correct these lines and {advice}");
    }

    private async Task SendAsync(ImportBatch batch, ProgressLine progress)
    {
        var request = RestRequest.Post(schema.Name.Path("rows:batch"), batch.Json).Within(s_timeout)
            .With("Idempotency-Key", batch.Key).With("Geo-Session", begun.Header("Geo-Session"))
            .With("Prefer", batch.MayCreateRows ? "return=minimal" : null);
        if (session.PrintsCurl(request))
        {
            return;
        }

        var sentMax = schema.ForFiles.SelfReferences.IsEmpty ? SentMax : 1;
        await CountAsync(progress, () => _sent.Count == sentMax || _sent.Any(sent => sent.Batch.Rows.Overlaps(batch.Rows)));
        if (!IsStopped)
        {
            _sent.Enqueue(new(batch, session.RepeatAsync(request with { IsBatch = true })));
        }
    }

    // Waits for the oldest batch and counts its results, as long as the condition holds.
    private async Task CountAsync(ProgressLine progress, Func<bool> isNeeded)
    {
        while (_sent.Count > 0 && isNeeded())
        {
            session.Cancellation.ThrowIfCancellationRequested();
            var sent = _sent.Dequeue();
            try
            {
                Count(sent, await sent.Reply, progress);
            }
            catch (CommandFailedException refused) when (refused.Field is ['w', 'r', 'i', 't', 'e', 's', '[', .. var at]
                && int.TryParse(at.Split(']')[0], out var position) && position < sent.Batch.Lines.Length)
            {
                _wrong.Add((sent.Batch.Lines[position], sent.Batch, refused));
            }

            _line = sent.Batch.Lines[^1];
            progress.Show($"{_written + _earlier:N0} rows, {100 * content.Position / Math.Max(1, content.Length)} % of the file");
        }
    }

    private void Count(SentBatch sent, RestReply reply, ProgressLine progress)
    {
        if (reply.FailedWrites.FirstOrDefault(static write => write.Problem.IsRetryable).Problem is { } open)
        {
            // The row may be written. Only the same request, with its idempotency key, can repeat it without harm.
            throw Failures.Of(open, reply.Request);
        }

        var before = _written;
        foreach (var (result, line, incompleteId) in reply.Json.Items("results").Zip(sent.Batch.Lines, sent.Batch.IncompleteIds))
        {
            if (result.Has("problem"))
            {
                progress.Clear();
                Refuse(line, incompleteId, result.GetProperty("problem").Text("detail"));
            }
            else if (!_isCompleting)
            {
                var isEarlier = IsEarlier(result.Has("version") ? result.Text("version") : reply.Json.Text("newestVersion"));
                (_earlier, _written) = isEarlier ? (_earlier + 1, _written) : (_earlier, _written + 1);
            }
        }

        // Only a minimal answer has this number. It has one version for all rows, so either all of them were counted, or none.
        if (_written > before)
        {
            _created += reply.Json.Has("created") ? reply.Json.GetProperty("created").GetInt32() : null;
        }
    }

    private void Refuse(int line, long? incompleteId, string reason)
    {
        session.WriteMessage($"line {line}: {PrintableText.Of(_isCompleting ? WriteOrder.DescribeFailedCompletion(reason) : reason)}");
        _refused.Add(line);
        if (incompleteId is { } id)
        {
            order.NoteRefused(id);
        }
    }

    // With the session of the read, every version that this import writes is above the timestamp of the read.
    private bool IsEarlier(string? written) =>
        HlcTimestamp.TryParse(begun.Header("Geo-Read-Timestamp"), out var began)
        && HlcTimestamp.TryParse(written, out var version) && version < began;

    private sealed record SentBatch(ImportBatch Batch, Task<RestReply> Reply);
}
