namespace OrleansGeo.Storage.RocksDb;

/// <summary>The state of a load in a <see cref="BulkBuffer"/>. A pass is one call of <see cref="IStorageEngine.StoreIdleLoads"/>.</summary>
internal sealed class BulkLoad(long id)
{
    private const int IdlePassesMin = 4;
    private const int GivenUpPasses = 120;
    private const int SetbacksMax = 3;

    private int _idlePasses;
    private int _givenUpPasses;
    private int _setbacks;

    internal long Id => id;

    /// <summary>The bytes of its pieces.</summary>
    internal long Bytes { get; set; }

    internal bool IsIdle => _idlePasses >= IdlePassesMin;

    /// <summary>True if it does not suit files. Its pieces, and for about a minute its further puts, then go to the memtable.</summary>
    internal bool IsGivenUp => _givenUpPasses > 0;

    internal void NoteGrowth() => _idlePasses = 0;

    internal void NoteIngested() => _setbacks = 0;

    /// <summary>Notes that its keys have not ascended, or that work for its file was in vain.</summary>
    internal void NoteSetback() => _givenUpPasses = ++_setbacks >= SetbacksMax ? GivenUpPasses : _givenUpPasses;

    internal void CountPass() => (_idlePasses, _givenUpPasses) = (_idlePasses + 1, Math.Max(0, _givenUpPasses - (Bytes == 0 ? 1 : 0)));
}
