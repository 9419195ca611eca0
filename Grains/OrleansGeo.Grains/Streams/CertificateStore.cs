using System.Net;
using OrleansGeo.Hosting;
using OrleansGeo.Requests;
using OrleansGeo.Rights;

namespace OrleansGeo.Grains;

/// <summary>The store as a client may use it whose certificate limits its rights.</summary>
internal sealed class CertificateStore(IGeoStore store, LimitedClient client, RequestSource source, IRequestLog log) : GuardedStore(store)
{
    protected override RequestSource Source => source;

    protected override IRequestLog Log => log;

    /// <summary>Returns the caller of a stream from such a client.</summary>
    public static StreamCaller CallerOf(LimitedClient client, EndPoint? remote, IRequestLog log)
    {
        // The name of an API key has no colon.
        var source = new RequestSource($"certificate:{client.Name}", (remote as IPEndPoint)?.Address, null, null);
        return new(store => new CertificateStore(store, client, source, log));
    }

    protected override bool Has(StoreRight needed) => client.Grants.Any(grant => grant.Includes(needed));

    protected override string Refuse(StoreRight needed) =>
        $"This request needs the right {needed}; the certificate {client.Name} has "
        + $"{(client.Grants.IsEmpty ? "no valid grant" : string.Join(", ", client.Grants))}.";

    protected override TransactionBegin WithCaller(TransactionBegin begin) => begin with { Caller = source.Key };
}
