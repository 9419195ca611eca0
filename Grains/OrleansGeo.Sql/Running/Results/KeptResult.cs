using OrleansGeo.Sql.Execution;

namespace OrleansGeo.Sql.Running;

/// <summary>A result whose rows exist already, and that is sent in pieces.</summary>
internal interface IStoredResult
{
    /// <summary>True if <see cref="Advance"/> has further rows.</summary>
    bool HasMore { get; }

    /// <summary>Adds rows to the next piece, and returns their memory. Call it beside the gateway's thread.</summary>
    /// <exception cref="SqlException">They could not be read or encoded.</exception>
    long Advance();

    /// <summary>Returns and removes the next piece.</summary>
    SqlResult TakePiece();
}

/// <summary>
/// Keeps the encoded rows of a large result in a file, because its statement cannot run again to send them: it writes, or it may have
/// other rows the next time. The file exists only from the first row on.
/// </summary>
internal sealed class KeptResult(GatewayServices core) : IStoredResult, IDisposable
{
    private const int PageBytes = 1 << 20;

    private Queue<FilePage>? _pages;
    private StatementFile? _file;
    private SqlResult? _result;
    private ImmutableArray<ImmutableArray<byte>> _piece = [];

    public bool HasMore => _pages is { Count: > 0 };

    /// <summary>Appends the rows of a piece. Call it beside the gateway's thread.</summary>
    /// <exception cref="SqlException">The disk has no room for them.</exception>
    public void Add(SqlResult piece)
    {
        var (rows, page) = (piece.Encoded!.Messages, new CodecWriter());
        _file ??= new(core.SpillQuota, core.Host.Metrics);
        for (var i = 0; i < rows.Length; i++)
        {
            page.WriteBytes(rows[i].AsSpan());
            if (page.Length >= PageBytes || i == rows.Length - 1)
            {
                (_pages ??= []).Enqueue(_file.Write(page.Written));
                page.Clear();
            }
        }
    }

    /// <summary>Appends the last rows, and reads the first piece. Every piece has the other properties of the result.</summary>
    /// <inheritdoc cref="Add" path="/exception"/>
    public long Finish(SqlResult result)
    {
        Add(_result = result);
        return Advance();
    }

    public long Advance()
    {
        var page = _pages!.Dequeue();
        var bytes = new byte[page.Length];
        _file!.Read(page, bytes);
        var reader = new CodecReader(bytes);
        var rows = ImmutableArray.CreateBuilder<ImmutableArray<byte>>();
        while (reader.Remaining > 0)
        {
            rows.Add([.. reader.ReadBytes()]);
        }

        _piece = rows.DrainToImmutable();
        return bytes.Length;
    }

    public SqlResult TakePiece()
    {
        var piece = _result! with { Encoded = _result.Encoded! with { Messages = _piece } };
        (_result, _piece) = (_result with { Notices = [], Warnings = [] }, []);
        return piece;
    }

    /// <summary>Removes all rows. Another run of the statement can then add its own.</summary>
    public void Dispose()
    {
        _file?.Dispose();
        (_file, _pages) = (null, null);
    }
}
