using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Divides the rest of a long scan into parts that several threads read at once. The scan absorbs the parts in the order of their keys, so
/// its answer is one that a single thread could have given. It ends at the first gap, and the parts after that are dropped. The bounds of
/// a part are predicted from the keys before it, and a part that proves too large is divided again. See docs/adr/0073.
/// <para>Only <see cref="Absorb"/> may run beside the node's thread. Pure.</para>
/// </summary>
internal sealed class DividedScan
{
    /// <summary>Test builds only: the rest of a part that has ended early is left out.</summary>
    public const string BugLosesRest = "scans.loses-rest-of-part";

    // Each part compiles the fragment and has groups of its own, so parts grow with the scan.
    private const int PartPiecesMax = 4;
    private const int PartsAheadPerThread = 2;
    private const int PartsPerThreadMax = 8;

    private readonly RowScan _whole;
    private readonly FragmentSelector _selector;
    private readonly int _pieceWork;
    private readonly int _threads;

    // They cover the keys that are not absorbed, in order.
    private readonly List<ScanShare> _parts;
    private int _absorbing;

    // The state of the whole scan, which another thread changes while it absorbs parts.
    private (long Work, double Fill, bool IsFull, bool TakesParts) _known;
    private double _fillPerWork;

    /// <summary>Takes over a scan for which <see cref="Fits"/> is true.</summary>
    /// <param name="whole">The scan.</param>
    /// <param name="stride">The progress of its last piece.</param>
    /// <param name="pieceWork">The size of a piece.</param>
    /// <param name="threads">The number of threads that may read.</param>
    public DividedScan(RowScan whole, KeyStride stride, int pieceWork, int threads)
    {
        (_whole, _selector, _pieceWork, _threads) = (whole, (FragmentSelector)whole.Selector!, pieceWork, threads);
        _parts = [new(whole.Rest) { Stride = stride }];
        EndAbsorbing();
    }

    private long PartWork => Math.Clamp(_known.Work / PartPiecesMax, _pieceWork, (long)PartPiecesMax * _pieceWork);

    private double Fill => Math.Max(_whole.Fill, _selector.Fill);

    // A full answer still takes the parts that were read for it, up to a limit.
    private bool TakesParts => _selector.CanAbsorb && Fill < 2;

    /// <summary>True if a scan can be divided. A backward scan is seldom long.</summary>
    public static bool Fits(RowScan? scan) =>
        scan is { IsReverse: false, IsDone: false, Selector: FragmentSelector { CanAbsorb: true, IsSlowToCompile: false } };

    /// <summary>Returns the next part to read; null if there is none, or if the answer may have no room for it.</summary>
    public ScanShare? BeginPart()
    {
        var index = _parts.FindIndex(static part => part.Scan is null);
        var ahead = index + _absorbing;
        if (index < 0 || _known.IsFull || (ahead > 0 && !HasRoomAfter(ahead)))
        {
            return null;
        }

        // A small rest is not worth a part.
        var (span, stride) = (_parts[index].Span, _parts[index].Stride);
        if (stride?.After(span.Start, PartWork * 3 / 2) < span.End && stride.After(span.Start, PartWork) is var end)
        {
            _parts[index] = new(span with { End = end });
            _parts.Insert(index + 1, new(span with { Start = end }) { Stride = stride });
        }

        _parts[index].Scan = _whole.CreatePart(_parts[index].Span, _selector.CreatePart());
        return _parts[index];
    }

    /// <summary>Tells if a part should get another piece, after one that has made some progress.</summary>
    public bool Continues(ScanShare part, KeyStride lastPiece) => part.Scan is { IsDone: false } scan && !_known.IsFull
        && scan.Work < 2 * PartWork && lastPiece.After(scan.Rest.Start, PartWork * 3 / 2) >= part.Span.End;

    /// <summary>Ends the reading of a part. Its rest becomes another part.</summary>
    public void EndPart(ScanShare part, KeyStride lastPiece)
    {
        var (scan, index) = (part.Scan!, _parts.IndexOf(part));
        part.IsRead = true;
        if (!scan.Rest.IsEmpty && PlantedBug.Is(BugLosesRest))
        {
            scan.End();
        }
        else if (!scan.Rest.IsEmpty)
        {
            _parts.Insert(index + 1, new(scan.Rest) { Stride = lastPiece });
        }
        else if (_parts.Skip(index).FirstOrDefault(static later => later.Scan is null) is { } next)
        {
            // After a part without keys, nothing tells where the next one is.
            next.Stride = scan.Work <= RowScan.SkipWork ? null : KeyStride.Of(part.Span, scan.Work);
        }
    }

    /// <summary>Returns the parts for <see cref="Absorb"/>, which <see cref="EndAbsorbing"/> must follow; null if it must wait.</summary>
    public List<ScanShare>? BeginAbsorbing()
    {
        if (_absorbing > 0 || !_known.TakesParts || _parts is not [{ IsRead: true }, ..])
        {
            return null;
        }

        var read = _parts.TakeWhile(static part => part.IsRead).ToList();
        _parts.RemoveRange(0, _absorbing = read.Count);
        return read;
    }

    /// <summary>Adds parts to the scan, on any thread. Returns the scan.</summary>
    public RowScan Absorb(List<ScanShare> parts)
    {
        for (var i = 0; i < parts.Count && TakesParts; i++)
        {
            _whole.Absorb(parts[i].Scan!);
            _selector.Absorb((FragmentSelector)parts[i].Scan!.Selector!);
        }

        return _whole;
    }

    public void EndAbsorbing()
    {
        _fillPerWork = (Fill - _known.Fill) / Math.Max(1, _whole.Work - _known.Work);
        (_known, _absorbing) = ((_whole.Work, Fill, _whole.IsDone || Fill >= 1 || !TakesParts, TakesParts), 0);
    }

    private bool HasRoomAfter(int parts) => parts < PartsAheadPerThread * _threads && _parts.Count < PartsPerThreadMax * _threads
        && _known.Fill + (parts * PartWork * _fillPerWork) < 1;
}

/// <summary>A part of a <see cref="DividedScan"/>.</summary>
internal sealed class ScanShare(KeySpan span)
{
    public KeySpan Span => span;

    /// <summary>Predicts the work for its keys; null if that is not known.</summary>
    public KeyStride? Stride { get; set; }

    /// <summary>Null until a thread reads it.</summary>
    public RowScan? Scan { get; set; }

    public bool IsRead { get; set; }
}
