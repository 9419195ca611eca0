using OrleansGeo.Primitives;

namespace OrleansGeo.Storage;

/// <summary>A cursor that any thread may use and dispose, while the owner of its engine writes. Disposal waits for a use to end.</summary>
public sealed class DetachedCursor(IOrderedCursor cursor, Action<DetachedCursor>? disposed = null) : IDisposable
{
    private readonly Lock _gate = new();
    private bool _isDisposed;

    /// <summary>Runs a short read. The cursor keeps its position until the next one.</summary>
    /// <exception cref="ObjectDisposedException">The cursor or its engine was disposed.</exception>
    public T Use<T>(Func<IOrderedCursor, T> read)
    {
        lock (_gate)
        {
            // A disposed cursor has no position, which the reader would take for the end of the data.
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            return read(cursor);
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            cursor.Dispose();
        }

        disposed?.Invoke(this);
    }
}
