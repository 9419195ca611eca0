using static OrleansGeo.Protocol.RangeOperation;

namespace OrleansGeo.Protocol;

/// <summary>Properties that several kinds of <see cref="RangeOperation"/> share.</summary>
internal static class OperationTraits
{
    extension(RangeOperation operation)
    {
        /// <summary>True for reads, which replicas with a lease for global reads may answer too.</summary>
        public bool IsRead => operation is Get or Scan or LatestTimestamp or TransactionalGet or TransactionalScan or Refresh;

        /// <summary>True if it writes rows or their intents.</summary>
        public bool IsWrite => operation is Write or WriteIntents or CommitPipeline;

        /// <summary>True if it looks for the intents of a transaction, in order to decide it.</summary>
        public bool IsSearchForIntents => operation is FindIntents or CountIntents;

        /// <summary>The operation without the schema version, the lock owner and the generation that its caller has added.</summary>
        public RangeOperation Unwrapped => operation switch
        {
            Versioned versioned => versioned.Operation.Unwrapped,
            Holding holding => holding.Operation.Unwrapped,
            Routed routed => routed.Operation.Unwrapped,
            _ => operation,
        };

        /// <summary>Returns the operation with the generation of its range, if the range requires it.</summary>
        public RangeOperation RoutedTo(RangeDescriptor range) =>
            range.MergeGeneration > 0 && (operation.IsWrite || operation is Split or LatestTimestamp)
                ? new Routed(range.Generation, operation)
                : operation;
    }
}
