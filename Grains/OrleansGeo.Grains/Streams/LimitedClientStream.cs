using System.Net;
using Microsoft.AspNetCore.Connections;
using OrleansGeo.Hosting;
using OrleansGeo.Requests;
using OrleansGeo.Rights;

namespace OrleansGeo.Grains;

/// <summary>A stream from a client whose certificate limits its rights.</summary>
internal sealed class LimitedClientStream : IncomingClientStream
{
    private readonly Func<IGeoStore, IGeoStore> _guard;

    public LimitedClientStream(NodeHost node, ConnectionContext connection, LimitedClient client, IRequestLog log)
        : base(node, connection.Transport)
    {
        // The name of an API key has no colon.
        var source = new RequestSource($"certificate:{client.Name}", (connection.RemoteEndPoint as IPEndPoint)?.Address, null, null);
        _guard = store => new CertificateStore(store, client, source, log);
    }

    protected override void Execute(ReadOnlySpan<byte> request, Action<byte[]?> answered, CancellationToken cancellation) =>
        Node.AnswerLimitedClient(request, _guard, answered, cancellation);

    private sealed class CertificateStore(IGeoStore store, LimitedClient client, RequestSource source, IRequestLog log)
        : GuardedStore(store)
    {
        protected override RequestSource Source => source;

        protected override IRequestLog Log => log;

        protected override bool Has(StoreRight needed) => client.Grants.Any(grant => grant.Includes(needed));

        protected override string Refuse(StoreRight needed) =>
            $"This request needs the right {needed}; the certificate {client.Name} has "
            + $"{(client.Grants.IsEmpty ? "no valid grant" : string.Join(", ", client.Grants))}.";

        protected override TransactionBegin WithCaller(TransactionBegin begin) => begin with { Caller = source.Key };
    }
}
