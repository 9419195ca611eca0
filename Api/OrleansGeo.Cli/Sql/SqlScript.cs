using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace OrleansGeo.Cli.Sql;

/// <summary>Runs a script item by item while it reads it. The first error ends it.</summary>
internal static class SqlScript
{
    private const int BufferBytes = 64 * 1024;

    public static async Task RunAsync(SqlClient client, Stream input, CancellationToken cancellation)
    {
        var splitter = new ScriptSplitter();
        var lines = new LineReader(input);
        while (await lines.ReadAsync(cancellation) is { } line)
        {
            splitter.Add(line);
            while (splitter.Take() is { } item)
            {
                if (!await client.RunAsync(item, splitter.IsInBlock, cancellation))
                {
                    return;
                }
            }
        }

        if (splitter.TakeRest() is { } last)
        {
            await client.RunAsync(last, isInBlock: false, cancellation);
        }
    }

    /// <summary>Reads lines of UTF-8. A StreamReader would change the carriage returns and the invalid bytes in strings.</summary>
    private sealed class LineReader(Stream input)
    {
        private readonly byte[] _buffer = new byte[BufferBytes];
        private readonly ArrayBufferWriter<byte> _line = new();
        private Memory<byte> _unread;
        private int _number;

        public async Task<string?> ReadAsync(CancellationToken cancellation)
        {
            _line.ResetWrittenCount();
            int end;
            while ((end = _unread.Span.IndexOf((byte)'\n')) < 0)
            {
                // A read of the standard input cannot be cancelled.
                _line.Write(_unread.Span);
                _unread = _buffer.AsMemory(0, await input.ReadAsync(_buffer, cancellation).AsTask().WaitAsync(cancellation));
                if (_unread.IsEmpty)
                {
                    return _line.WrittenCount == 0 ? null : Decode();
                }
            }

            _line.Write(_unread.Span[..end]);
            _unread = _unread[(end + 1)..];
            return Decode();
        }

        private string Decode()
        {
            var bytes = _line.WrittenSpan;
            bytes = ++_number == 1 && bytes.StartsWith(Encoding.UTF8.Preamble) ? bytes[Encoding.UTF8.Preamble.Length..] : bytes;
            if (!Utf8.IsValid(bytes))
            {
                throw CommandFailedException.Usage($"line {_number} of the script is not UTF-8");
            }

            return Encoding.UTF8.GetString(bytes);
        }
    }
}
