namespace OrleansGeo.Wire;

/// <summary>A request that was read from bytes, and is answered with bytes.</summary>
internal abstract class ReceivedRequest
{
    /// <summary>The <see cref="Requests.StoreRequest{T}"/>.</summary>
    public abstract object Request { get; }

    /// <inheritdoc cref="Requests.StoreRequest{T}.IsBulk"/>
    public abstract bool IsBulk { get; }

    /// <summary>Executes the request on a store, and encodes the answer.</summary>
    /// <param name="store">The store.</param>
    /// <param name="runEncoding">Runs the encoding on another thread; null to run it where the answer arrives.</param>
    public abstract Task<byte[]> AnswerAsync(IGeoStore store, Func<Func<byte[]>, Task<byte[]>>? runEncoding = null);
}
