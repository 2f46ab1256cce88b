namespace Divvy.Gateway.Problems;

/// <summary>Requests to an instance have had no answer of late, and this one was not sent.</summary>
internal sealed class InstanceHangsException(string address)
    : Exception($"the owner, {address}, accepts requests but does not respond");
