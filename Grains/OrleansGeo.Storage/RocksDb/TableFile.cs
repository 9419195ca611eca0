namespace OrleansGeo.Storage.RocksDb;

/// <summary>A table of RocksDB that is being written outside of a database. Every failure is an <see cref="IOException"/>.</summary>
internal sealed unsafe class TableFile : IDisposable
{
    // The disk receives the file steadily. One large sync at its end would delay the syncs of the write-ahead log.
    private const ulong BytesPerSync = 1 << 20;

    private readonly string _path;
    private readonly NativeHandle _writer;

    internal TableFile(string path, string compression, HandleCount count)
    {
        _path = path;
        using var options = new NativeHandle(
            RocksDbNative.OptionsCreate(), static (_, value) => RocksDbNative.OptionsDestroy(value), count);
        using var files = new NativeHandle(
            RocksDbNative.FileOptionsCreate(), static (_, value) => RocksDbNative.FileOptionsDestroy(value), count);
        RocksDbNative.FileOptionsBytesPerSync(files.Value, BytesPerSync);
        byte* error = null;
        RocksDbNative.OptionsFromString(options.Value, RocksDbOptions.TableText(compression), options.Value, &error);
        ThrowOn(error);
        var writer = RocksDbNative.TableWriterCreate(files.Value, options.Value);
        _writer = new(writer, static (_, value) => RocksDbNative.TableWriterDestroy(value), count);
        RocksDbNative.TableWriterOpen(_writer.Value, path, &error);
        if (error is not null)
        {
            _writer.Dispose();
            ThrowOn(error);
        }
    }

    internal void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        byte* error = null;
        RocksDbNative.TableWriterPut(_writer.Value, key, (nuint)key.Length, value, (nuint)value.Length, &error);
        ThrowOn(error);
    }

    internal void DeleteRange(byte[] start, byte[] end)
    {
        byte* error = null;
        RocksDbNative.TableWriterDeleteRange(_writer.Value, start, (nuint)start.Length, end, (nuint)end.Length, &error);
        ThrowOn(error);
    }

    /// <summary>Completes the file, and syncs it.</summary>
    internal void Finish()
    {
        byte* error = null;
        RocksDbNative.TableWriterFinish(_writer.Value, &error);
        ThrowOn(error);
    }

    public void Dispose() => _writer.Dispose();

    private void ThrowOn(byte* error)
    {
        if (RocksDbError.Take(error) is { } text)
        {
            var message = $"{_path} cannot be written: {text}";
            throw RocksDbError.IsDiskFull(text) ? new DiskFullException(message) : new IOException(message);
        }
    }
}
