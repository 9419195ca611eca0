namespace OrleansGeo.Hosting;

/// <summary>The kind of a request. On silos, it selects the grain and its method.</summary>
internal enum RequestKind
{
    /// <summary>A read, a row lock, or a request to a node itself.</summary>
    Other,
    Write,
    Transact,
    Split,
    Merge,
    TransferLease,
    Reconfigure,
    ChangeSchema,

    /// <summary>A whole request of a client, for the gateway in the region of its rows.</summary>
    Forward,
}

internal static class RequestKinds
{
    public static RequestKind Of(RangeOperation operation) => operation.Unwrapped switch
    {
        RangeOperation.Write => RequestKind.Write,
        RangeOperation.WriteIntents or RangeOperation.FindIntents or RangeOperation.UpdateTransactionRecord or RangeOperation.Finish
            or RangeOperation.CommitSpans or RangeOperation.ResolveIntents or RangeOperation.CountIntents
            or RangeOperation.ResolveAnnounced or RangeOperation.RefuseRequest or RangeOperation.CommitPipeline
            or RangeOperation.Switch { Step: not SwitchStep.Pause } => RequestKind.Transact,
        RangeOperation.Split => RequestKind.Split,
        RangeOperation.Freeze => RequestKind.Merge,
        RangeOperation.TransferLeader => RequestKind.TransferLease,
        RangeOperation.Reconfigure => RequestKind.Reconfigure,
        RangeOperation.Fence or RangeOperation.Erase => RequestKind.ChangeSchema,
        RangeOperation.Forward => RequestKind.Forward,
        _ => RequestKind.Other,
    };
}
