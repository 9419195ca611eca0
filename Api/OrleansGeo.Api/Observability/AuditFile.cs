using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Threading.Channels;
using Microsoft.Extensions.Logging.Abstractions;

namespace OrleansGeo.Api.Observability;

/// <summary>
/// Writes one log category to a file, as one JSON object for each line. Entries wait in memory until they are written, so a full disk or a
/// slow file system never delays a request. While the file cannot be written, it is tried again every second.
/// <para>
/// The file is opened for each batch of entries, so other programs may rename or remove it at any time. It is also renamed here when it
/// becomes large: to the same name with <c>.1</c>, and earlier files to the next number.
/// </para>
/// </summary>
internal sealed class AuditFile : ILoggerProvider
{
    /// <summary>The size in bytes above which a new file begins.</summary>
    public const long FileBytesMax = 64L << 20;

    /// <summary>The number of earlier files that are kept.</summary>
    public const int EarlierFilesMax = 10;

    /// <summary>The number of entries that can wait in memory. Further entries are lost.</summary>
    public const int WaitingMax = 10_000;

    private static readonly TimeSpan s_retry = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_lastWrite = TimeSpan.FromSeconds(3);
    private static readonly JsonWriterOptions s_json = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly string _path;
    private readonly string _category;
    private readonly TimeProvider _time;
    private readonly Action<string> _report;
    private readonly long _fileBytesMax;
    private readonly Channel<byte[]> _entries;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _writing;
    private int _waiting;
    private int _lost;

    /// <summary>Begins to write.</summary>
    /// <param name="path">The file. It is created if it does not exist.</param>
    /// <param name="category">The log category whose entries are written.</param>
    /// <param name="time">The clock.</param>
    /// <param name="report">Receives a message when the file can no longer be written, and when it can again.</param>
    /// <param name="fileBytesMax">The size above which a new file begins.</param>
    public AuditFile(string path, string category, TimeProvider time, Action<string> report, long fileBytesMax = FileBytesMax)
    {
        (_path, _category, _time, _report, _fileBytesMax) = (path, category, time, report, fileBytesMax);
        _entries = Channel.CreateBounded<byte[]>(
            new BoundedChannelOptions(WaitingMax) { FullMode = BoundedChannelFullMode.DropWrite, SingleReader = true },
            _ =>
            {
                Interlocked.Decrement(ref _waiting);
                Interlocked.Increment(ref _lost);
            });
        AuditMetrics.Add(this);
        _writing = Task.Run(WriteAsync);
    }

    /// <summary>The number of entries that are not written yet.</summary>
    internal int Waiting => Volatile.Read(ref _waiting);

    /// <summary>Checks that a file can be written. Returns the reason if not.</summary>
    public static string? Check(string path)
    {
        try
        {
            using var file = OpenToAppend(path);
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            return failure.Message;
        }
    }

    public ILogger CreateLogger(string categoryName) =>
        categoryName == _category ? new Entries(this) : NullLogger.Instance;

    /// <summary>Writes the remaining entries, and gives up after a few seconds.</summary>
    public void Dispose()
    {
        if (_entries.Writer.TryComplete())
        {
            _stopping.CancelAfter(s_lastWrite);
            _writing.Wait(s_lastWrite + s_retry);
            AuditMetrics.Remove(this);
        }
    }

    private void Add(byte[] entry)
    {
        Interlocked.Increment(ref _waiting);
        if (!_entries.Writer.TryWrite(entry))
        {
            Interlocked.Decrement(ref _waiting); // The process ends.
        }
    }

    private async Task WriteAsync()
    {
        var batch = new ArrayBufferWriter<byte>();
        while (await _entries.Reader.WaitToReadAsync())
        {
            var count = 0;
            while (batch.WrittenCount < 1 << 20 && _entries.Reader.TryRead(out var entry))
            {
                batch.Write(entry);
                count++;
            }

            if (!await AppendAsync(batch.WrittenMemory))
            {
                return;
            }

            Interlocked.Add(ref _waiting, -count);
            batch.ResetWrittenCount();
        }
    }

    // Returns false when the process ends and the file cannot be written.
    private async Task<bool> AppendAsync(ReadOnlyMemory<byte> lines)
    {
        for (var isFirst = true; ; isFirst = false)
        {
            try
            {
                Append(lines.Span);
                if (Interlocked.Exchange(ref _lost, 0) is var lost && (!isFirst || lost > 0))
                {
                    _report($"The audit log {_path} is written again; {lost} entries were lost.");
                }

                return true;
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                if (isFirst)
                {
                    _report($"The audit log {_path} cannot be written: {failure.Message} Up to {WaitingMax} entries wait in memory.");
                }
            }

            try
            {
                await Task.Delay(s_retry, _time, _stopping.Token);
            }
            catch (OperationCanceledException)
            {
                return false;
            }
        }
    }

    private void Append(ReadOnlySpan<byte> lines)
    {
        if (new FileInfo(_path) is { Exists: true, Length: > 0 } full && full.Length + lines.Length > _fileBytesMax)
        {
            for (var i = EarlierFilesMax - 1; i > 0; i--)
            {
                if (File.Exists($"{_path}.{i}"))
                {
                    File.Move($"{_path}.{i}", $"{_path}.{i + 1}", overwrite: true);
                }
            }

            File.Move(_path, $"{_path}.1", overwrite: true);
        }

        using var file = OpenToAppend(_path);
        var before = file.Length;
        try
        {
            file.Write(lines);
        }
        catch (IOException)
        {
            // On a full disk, a part of the lines may have been written.
            file.SetLength(before);
            throw;
        }
    }

    // Without a buffer, so that closing the file writes nothing and cannot fail.
    private static FileStream OpenToAppend(string path) =>
        new(path, FileMode.Append, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);

    private sealed class Entries(AuditFile file) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel != LogLevel.None;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (state is not IReadOnlyList<KeyValuePair<string, object?>> values)
            {
                return;
            }

            var line = new ArrayBufferWriter<byte>();
            using (var writer = new Utf8JsonWriter(line, s_json))
            {
                writer.WriteStartObject();
                writer.WriteString("time", file._time.GetUtcNow().UtcDateTime);
                foreach (var (name, value) in values)
                {
                    if (value is not null && name != "{OriginalFormat}")
                    {
                        writer.WriteString(JsonNamingPolicy.CamelCase.ConvertName(name), value.ToString());
                    }
                }

                writer.WriteEndObject();
            }

            line.Write("\n"u8);
            file.Add(line.WrittenSpan.ToArray());
        }
    }
}
