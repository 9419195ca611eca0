using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Continues each <see cref="LongRead"/> beside the node's thread, in pieces that take turns, with a cursor that shows storage as it was
/// when the replica admitted it. So nothing that happens to the replica later matters. A scan that has used half of its caller's time is
/// answered with what it has, and the caller asks for the rest. A long scan of SQL becomes a <see cref="DividedScan"/>.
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

    // The threads that divided scans use besides their first. They give them up for other reads, so admission does not count them.
    private int _furtherParts;

    /// <summary>Call it in the same piece of work as the evaluation, before storage can change.</summary>
    public async Task ContinueAsync(Caller caller, LongRead read)
    {
        try
        {
            // The first piece may hold a large row already. Many of these would fill the heap before any could be answered.
            using var memory = node.Options.Memory?.OpenBrief(caller: null);
            RangeOutcome answer = RangeOutcome.Overloaded.OutOfMemory;
            if (Fits(read, memory))
            {
                answer = await AnswerAsync(caller, read, memory);
            }

            LoadMeter.CountLongAnswer(node, read.Range, caller, answer);
            node.Reply(caller, answer);
        }
        catch (OutOfMemoryException)
        {
            // A read changes nothing, so the replica is intact.
            node.Reply(caller, RangeOutcome.Overloaded.OutOfMemory);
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

    private static bool Fits(LongRead read, MemoryShare? memory) => memory?.Set(read.Bytes) is null;

    private async Task<RangeOutcome> AnswerAsync(Caller caller, LongRead read, MemoryShare? memory)
    {
        var now = node.Clock.Mono();
        var micros = caller.MicrosLeft(now);
        var isScan = read.Scan is not null;
        var hasRoom = _running < (isScan ? Math.Min(ScansMax, micros / 2 / PieceMicros) : RunningMax);
        if (hasRoom)
        {
            await ReadAsync(read, now.AddMicros(isScan ? micros / 2 : micros), memory);
            node.IncomingRequests.ColumnLoader.Note(read.Range, read.Missed);
        }
        else
        {
            // A caller on this node would ask again at once, and never leave the thread.
            await Task.Yield();
        }

        if (read.HasLargeAnswer)
        {
            return await scheduler.ScanBesideAsync(read.Answer);
        }

        return isScan || read.IsDone ? read.Answer()
            : !hasRoom ? new RangeOutcome.Overloaded("long reads of the node")
            : HasTime(now.AddMicros(micros)) ? RangeOutcome.Overloaded.OutOfMemory
            : new RangeOutcome.Expired(false);
    }

    // It ends early if it has no time or no memory left.
    private async Task ReadAsync(LongRead read, MonoTime until, MemoryShare? memory)
    {
        using var readers = new ScanReaders(node, scheduler, read);
        _running++;
        try
        {
            if (read.Scan is { } scan)
            {
                await ScanAsync(scan, readers, until, () => Fits(read, memory));
                return;
            }

            do
            {
                await readers.ContinueAsync();
            }
            while (!read.IsDone && HasTime(until) && Fits(read, memory));
        }
        finally
        {
            _running--;
        }
    }

    private bool HasTime(MonoTime until) => node.Clock.Mono() < until && !node.IsStopped;

    private async Task ScanAsync(RowScan scan, ScanReaders readers, MonoTime until, Func<bool> fits)
    {
        do
        {
            // The start of a span can be far from its first key, so a piece that begins there predicts nothing.
            var beginsAtKey = scan.Rest != scan.Whole;
            var stride = await readers.ContinueAsync(scan);
            if (beginsAtKey && readers.AllowsParts && DividedScan.Fits(scan))
            {
                await ReadPartsAsync(new(scan, stride, node.Rows.Limits.PieceWork, scheduler.ScanThreads), readers, until);
                return;
            }
        }
        while (!scan.IsDone && HasTime(until) && fits());
    }

    // After a failure it still waits for the other parts, which use the cursors.
    private async Task ReadPartsAsync(DividedScan scan, ScanReaders readers, MonoTime until)
    {
        var running = new List<Task>();
        Task? failed = null;
        while (true)
        {
            if (failed is null)
            {
                BeginWork(scan, running, readers, until);
            }

            if (running.Count == 0)
            {
                await (failed ?? Task.CompletedTask);
                return;
            }

            _furtherParts += running.Count - 1;
            var ended = await Task.WhenAny(running);
            _furtherParts -= running.Count - 1;
            running.Remove(ended);
            failed = ended.Exception is null ? failed : ended;
        }
    }

    // A scan takes further threads only while other reads leave them idle.
    private void BeginWork(DividedScan scan, List<Task> running, ScanReaders readers, MonoTime until)
    {
        while (running.Count == 0 || _running + _furtherParts + running.Count <= scheduler.ScanThreads)
        {
            if (scan.BeginAbsorbing() is { } read)
            {
                running.Add(AbsorbAsync(scan, read));
            }
            else if (HasTime(until) && scan.BeginPart() is { } part)
            {
                running.Add(ReadPartAsync(scan, part, readers, until));
            }
            else
            {
                return;
            }
        }
    }

    private async Task ReadPartAsync(DividedScan scan, ScanShare part, ScanReaders readers, MonoTime until)
    {
        KeyStride stride;
        do
        {
            stride = await readers.ContinueAsync(part.Scan!);
        }
        while (scan.Continues(part, stride) && HasTime(until));
        scan.EndPart(part, stride);
    }

    private async Task AbsorbAsync(DividedScan scan, List<ScanShare> parts)
    {
        await scheduler.ScanBesideAsync(() => scan.Absorb(parts));
        scan.EndAbsorbing();
    }
}
