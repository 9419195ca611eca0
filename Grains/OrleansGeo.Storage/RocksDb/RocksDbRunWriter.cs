namespace OrleansGeo.Storage.RocksDb;

/// <summary>
/// Writes a run as tables. Each covers a part of the span, and has a range delete for that part. The delete hides what the store had there
/// before, but not the pairs of its own table.
/// </summary>
internal sealed class RocksDbRunWriter(RunFolder folder, long id, byte[] start, byte[] end, long fileBytes)
    : SortedRunWriter(id, start, end)
{
    // The filter of an unfinished table is in memory, and grows with its keys. So a small pair counts more than its bytes.
    private const int PairBytesMin = 256;

    private TableFile? _file;
    private byte[]? _fileStart;
    private long _bytesInFile;
    private int _files;

    protected override void Put(byte[] key, byte[] value)
    {
        if (_bytesInFile >= fileBytes)
        {
            CloseFile(key);
        }

        OpenFile().Put(key, value);
        _bytesInFile += Math.Max(PairBytesMin, key.Length + value.Length);
    }

    protected override int Close()
    {
        CloseFile(End);
        folder.SyncEntries();
        return _files;
    }

    protected override void Release(bool isTaken)
    {
        _file?.Dispose();
        for (var file = 0; file < _files && !isTaken; file++)
        {
            RunFolder.TryDelete(folder.PathOf(Id, file));
        }

        folder.Forget(Id);
    }

    private TableFile OpenFile() => _file ??= folder.CreateFile(folder.PathOf(Id, _files++));

    private void CloseFile(byte[] before)
    {
        using var file = OpenFile();
        file.DeleteRange(_fileStart ?? Start, before);
        file.Finish();
        (_file, _fileStart, _bytesInFile) = (null, before, 0);
    }
}
