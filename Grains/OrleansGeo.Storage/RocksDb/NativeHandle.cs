using Microsoft.Win32.SafeHandles;

namespace OrleansGeo.Storage.RocksDb;

/// <summary>Counts the native objects of one engine that are alive. Finalizers update it from their own thread.</summary>
internal sealed class HandleCount
{
    private int _open;

    internal int Open => Volatile.Read(ref _open);

    internal void Add(int count) => Interlocked.Add(ref _open, count);
}

/// <summary>
/// Owns one native object. An object that belongs to another one, such as a snapshot to its database, holds a reference to it. So the owner
/// is freed last, in whatever order the objects are disposed or finalized.
/// </summary>
internal class NativeHandle : SafeHandleZeroOrMinusOneIsInvalid
{
    private readonly Action<nint, nint> _release;
    private readonly NativeHandle? _owner;
    private readonly HandleCount _count;

    /// <summary>Takes ownership of a native value. The release function gets the value of the owner, or zero, and this one.</summary>
    internal NativeHandle(nint value, Action<nint, nint> release, HandleCount count, NativeHandle? owner = null)
        : base(ownsHandle: true)
    {
        _release = release;
        _count = count;
        if (owner is not null)
        {
            var added = false;
            owner.DangerousAddRef(ref added);
            _owner = owner;
        }

        SetHandle(value);
        count.Add(1);
    }

    /// <summary>The native value. The caller must keep this object alive until after the call.</summary>
    internal nint Value => handle;

    protected override bool ReleaseHandle()
    {
        _release(_owner?.handle ?? 0, handle);
        _count.Add(-1);
        _owner?.DangerousRelease();
        return true;
    }
}
