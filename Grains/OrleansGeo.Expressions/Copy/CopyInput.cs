namespace OrleansGeo.Expressions;

/// <summary>The bytes that a client has sent for a COPY FROM: all of them, or a piece that may begin and end within a row.</summary>
internal sealed class CopyInput(ReadOnlyMemory<byte> data)
{
    // It has the end of the earlier pieces. So a piece can be read only once.
    private CopyDecoder? _decoder;

    /// <summary>True if another piece follows.</summary>
    public bool HasMore { get; private init; }

    /// <summary>Returns the piece after this one.</summary>
    public CopyInput Next(ReadOnlyMemory<byte> piece, bool hasMore) => new(piece) { HasMore = hasMore, _decoder = _decoder };

    /// <summary>Returns the decoder of the rows that end in these bytes.</summary>
    /// <exception cref="SqlException">A text is not one of its encoding, or a row is too long.</exception>
    public CopyDecoder Open(CopyLayout layout, EvaluationContext context)
    {
        var decoder = _decoder ?? CopyDecoder.Create(layout, context);
        decoder.Add(data, HasMore);
        _decoder = HasMore ? decoder : null;
        return decoder;
    }
}
