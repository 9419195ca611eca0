using System.Runtime.ExceptionServices;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Continues scans and counts that need more work than the node's thread may spend on them. They go on beside it, in pieces that take
/// turns, with a cursor that shows storage as it was when the replica admitted them. So nothing that happens to the replica later matters.
/// A scan that has used half of its caller's time is answered with what it has, and the caller asks for the rest.
/// </summary>
internal sealed class LongScans(Node node)
{
    // Each may hold a page of rows. Further scans are answered with their first piece.
    private const int RunningMax = 64;

    // A new piece waits for one piece of each running scan. A caller that has no time for that gets the first piece too.
    private const long PieceMicros = 4_000;

    private int _running;

    /// <summary>Call it in the same piece of work as the evaluation, before storage can change.</summary>
    public async Task ContinueAsync(Caller caller, RangeOutcome.Scanned begun, UnfinishedScan unfinished)
    {
        try
        {
            var now = node.Clock.Mono();
            var micros = caller.Deadline > now ? caller.Deadline.MicrosSince(now) / 2 : 0;
            if (_running < Math.Min(RunningMax, micros / PieceMicros))
            {
                await ReadAsync(unfinished.Scan, now.AddMicros(micros));
            }
            else
            {
                // A caller on this node would ask again at once, and never leave the thread.
                await Task.Yield();
            }

            node.Reply(caller, ScanAnswers.Of(unfinished.Scan, begun.Resume!.Value, begun.Strong, begun.Leaseholder));
        }
        catch (Exception failure) when (!node.IsStopped && node.Replicas.TryGetValue(unfinished.Range, out var replica) && !replica.Stopped)
        {
            // It has the same effects as a failure on the node's thread.
            node.Enter(replica, failure, static (_, failure) => ExceptionDispatchInfo.Throw(failure));
        }
        catch (Exception)
        {
            node.Reply(caller, new RangeOutcome.NoReplica());
        }
    }

    private async Task ReadAsync(RowScan scan, MonoTime until)
    {
        var (reader, bounds) = (new MvccReader(), MvccKey.SpanBounds(scan.Rest));
        using var cursor = node.Storage.OpenDetachedCursor(bounds.Start, bounds.End, isBulk: scan.IsCount);
        using var watch = node.Rows.Deleted.BeginWatch(scan.Rest);
        var work = node.Rows.Limits.PieceWork;
        _running++;
        try
        {
            do
            {
                await node.RunBesideAsync(() => cursor.Use(opened => reader.Continue(opened, scan, work)));
                node.Rows.Deleted.Learn(scan, watch);
            }
            while (!scan.IsDone && node.Clock.Mono() < until && !node.IsStopped);
        }
        finally
        {
            _running--;
        }
    }
}
