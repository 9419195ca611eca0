using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Continues each <see cref="LongRead"/> beside the node's thread, in pieces that take turns, with a cursor that shows storage as it was
/// when the replica admitted it. So nothing that happens to the replica later matters. A scan that has used half of its caller's time is
/// answered with what it has, and the caller asks for the rest.
/// </summary>
internal sealed class LongReads(Node node, NodeScheduler scheduler)
{
    // Each may hold a page of rows. Further scans are answered with their first piece.
    private const int ScansMax = 64;

    // Other reads cannot be answered in part, and each holds a cursor.
    private const int RunningMax = 10_000;

    // A new piece waits for one piece of each running read. A scan whose caller has no time for that gets the first piece too.
    private const long PieceMicros = 4_000;

    private int _running;

    /// <summary>Call it in the same piece of work as the evaluation, before storage can change.</summary>
    public async Task ContinueAsync(Caller caller, LongRead read)
    {
        try
        {
            var now = node.Clock.Mono();
            var micros = caller.MicrosLeft(now);
            var isScan = read.Scan is not null;
            var hasRoom = _running < (isScan ? Math.Min(ScansMax, micros / 2 / PieceMicros) : RunningMax);
            if (hasRoom)
            {
                await ReadAsync(read, now.AddMicros(isScan ? micros / 2 : micros));
            }
            else
            {
                // A caller on this node would ask again at once, and never leave the thread.
                await Task.Yield();
            }

            node.Reply(caller, read.HasLargeAnswer ? await scheduler.ScanBesideAsync(read.Answer)
                : isScan || read.IsDone ? read.Answer()
                : hasRoom ? new RangeOutcome.Expired(false)
                : new RangeOutcome.Overloaded("long reads of the node"));
        }
        catch (Exception failure) when (!node.IsStopped && node.Replicas.TryGetValue(read.Range, out var replica) && !replica.Stopped)
        {
            node.Supervisor.Fail(replica, failure);
        }
        catch (Exception)
        {
            node.Reply(caller, new RangeOutcome.NoReplica());
        }
    }

    private async Task ReadAsync(LongRead read, MonoTime until)
    {
        var (reader, bounds, scan) = (new MvccReader(), MvccKey.SpanBounds(read.Span), read.Scan);
        using var cursor = node.Storage.OpenDetachedCursor(bounds.Start, bounds.End, read.IsBulk);
        using var watch = scan is null ? null : node.Rows.Deleted.BeginWatch(scan.Rest);
        var work = node.Rows.Limits.PieceWork;
        _running++;
        try
        {
            do
            {
                var began = node.Clock.Mono();
                await (scan is null && !read.IsBulk ? scheduler.RunBesideAsync(ReadPiece) : scheduler.ScanBesideAsync(ReadPiece));
                LoadMeter.CountPiece(node, read, began);
                if (scan is not null)
                {
                    node.Rows.Deleted.Learn(scan, watch);
                }
            }
            while (!read.IsDone && node.Clock.Mono() < until && !node.IsStopped);
        }
        finally
        {
            _running--;
        }

        LongRead ReadPiece() => cursor.Use(opened =>
        {
            read.Continue(reader, opened, work);
            return read;
        });
    }
}
