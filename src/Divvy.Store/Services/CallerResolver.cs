using System.Security.Cryptography.X509Certificates;
using Divvy.Consensus;
using Divvy.Consensus.Auth;
using Divvy.Rpc;
using Divvy.Store.Auth;
using Divvy.Store.Node;

namespace Divvy.Store.Services;

/// <summary>Finds out on whose behalf a call is made: by the token in its metadata, else by the name in the client's
/// certificate where these are required. As in etcd, a token is looked at even while authentication is off.</summary>
/// <param name="node">The member.</param>
/// <param name="tokens">The tokens it knows.</param>
/// <param name="trustsCertificates">The listener checks client certificates, so their common names are users.</param>
internal sealed class CallerResolver(IAuthNode node, TokenBook tokens, bool trustsCertificates)
{
    /// <summary>How often a request is tried anew because users or roles changed while it was under way.</summary>
    public const int MaxAttempts = 8;

    private const string CommonName = "2.5.4.3";

    /// <summary>Every call is the process's own and may do everything, as nobody else reaches these methods. Default
    /// no.</summary>
    public bool IsInternal { get; init; }

    /// <summary>Tokens that count in the place of the simple ones. Default: none.</summary>
    public SignedTokens? Signed { get; init; }

    /// <summary>The clock by which they end.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>A signed token for one who has logged in; null: tokens are simple, and the log gives them out.
    /// <exception cref="RpcException">This member has no private key.</exception></summary>
    public string? Sign(Caller caller) =>
        Signed is null ? null : Signed.Issue(caller, Clock.GetUtcNow()) ?? throw EtcdErrors.CannotSign();

    /// <summary>The caller, or null for one who does not say.
    /// <exception cref="RpcException">Unauthenticated: the token is not known, or not any more.</exception></summary>
    public ValueTask<Caller?> ResolveAsync(RpcServerContext context)
    {
        if (IsInternal)
            return ValueTask.FromResult<Caller?>(Caller.Internal);
        if ((context.FindMetadata("token") ?? context.FindMetadata("authorization")) is { } token)
        {
            return Signed is null
                ? ByTokenAsync(token, context.CancellationToken)
                : BySignatureAsync(Signed, token, context.CancellationToken);
        }

        return ValueTask.FromResult(trustsCertificates ? ByCertificate(context) : null);
    }

    /// <summary>Proposes a command for whoever makes a call.
    /// <exception cref="RpcException">The caller is not known, or may not do this.</exception></summary>
    public ValueTask<StoreResult> ProposeAsync(StoreCommand command, RpcServerContext context) => RunAsync(
        static (caller, at) =>
        {
            at.context.ThrowIfCancelled();
            return at.node.ProposeAsync(at.command, caller, CancellationToken.None);
        },
        (node, command, context),
        context);

    /// <summary>Does something for whoever makes a call, anew while users and roles change meanwhile. What is done
    /// checks that this caller may, and answers an <see cref="AuthResult"/> if not.
    /// <exception cref="RpcException">The caller is not known, or may not do this.</exception></summary>
    public async ValueTask<StoreResult> RunAsync<TState>(
        Func<Caller?, TState, ValueTask<StoreResult>> run, TState state, RpcServerContext context)
    {
        for (var attempt = 1; ; attempt++)
        {
            var caller = await ResolveAsync(context).ConfigureAwait(false);
            var result = await run(caller, state).ConfigureAwait(false);
            if (result is not AuthResult answer)
                return result;
            // A signed token stays as old as it is: its client has to log in again.
            if (answer.Outcome == AuthOutcome.OldRevision && attempt < MaxAttempts
                && await ResolveAsync(context).ConfigureAwait(false) != caller)
                continue;
            EtcdErrors.ThrowIfRefused(answer.Outcome);
            return result;
        }
    }

    /// <summary>Asks whether whoever makes a call may do something.
    /// <exception cref="RpcException">The caller is not known.</exception></summary>
    public async ValueTask<AuthOutcome> AskAsync<TState>(
        Func<Authorizer, Caller?, TState, AuthOutcome> check, TState state, RpcServerContext context)
    {
        for (var attempt = 1; ; attempt++)
        {
            var caller = await ResolveAsync(context).ConfigureAwait(false);
            var outcome = node.ReadAuth((_, rights) => check(rights, caller, state));
            if (outcome != AuthOutcome.OldRevision || attempt == MaxAttempts)
                return outcome;
        }
    }

    /// <summary>Checks that a call is made for the role <c>root</c>, or that authentication is off.
    /// <exception cref="RpcException">The caller is not known, or does not have it.</exception></summary>
    public async ValueTask CheckRootAsync(RpcServerContext context) => EtcdErrors.ThrowIfRefused(
        await AskAsync(static (rights, caller, _) => rights.AuthorizeRoot(caller), 0, context).ConfigureAwait(false));

    private async ValueTask<Caller?> ByTokenAsync(string token, CancellationToken cancellationToken)
    {
        // The revision first: if users change in between, the caller is older than they are, and refused.
        var revision = node.AuthRevision;
        // The index too: the entry that gives out the token can be applied right after the lookup.
        var applied = node.AppliedIndex;
        if (tokens.Use(token) is { } user)
            return new Caller(user, revision);
        // Another member may have given it out, in an entry that is still on its way here.
        if (TokenBook.IndexOf(token) > applied)
        {
            await node.ReadBarrierAsync(cancellationToken).ConfigureAwait(false);
            revision = node.AuthRevision;
            if (tokens.Use(token) is { } late)
                return new Caller(late, revision);
        }
        return Unknown();
    }

    /// <summary>A token does not matter while authentication is off.</summary>
    private Caller? Unknown() =>
        node.ReadAuth(static (auth, _) => auth.IsEnabled) ? throw EtcdErrors.InvalidToken() : null;

    private async ValueTask<Caller?> BySignatureAsync(
        SignedTokens signed, string token, CancellationToken cancellationToken)
    {
        if (await signed.ReadAsync(token, Clock.GetUtcNow()).ConfigureAwait(false) is not { } caller)
            return Unknown();
        // The member that signed it knew of users or rights that are still on their way here.
        if (caller.AuthRevision > node.AuthRevision)
            await node.ReadBarrierAsync(cancellationToken).ConfigureAwait(false);
        return caller;
    }

    private Caller? ByCertificate(RpcServerContext context)
    {
        // etcd's JSON gateway calls with a certificate of its own, which says nothing about its client.
        if (context.ClientCertificate is not { } certificate
            || context.FindMetadata("grpcgateway-accept") is not null)
        {
            return null;
        }
        var name = NameIn(certificate);
        return string.IsNullOrEmpty(name) ? null : new Caller(name, node.AuthRevision);
    }

    private static string? NameIn(X509Certificate2 certificate)
    {
        foreach (var part in certificate.SubjectName.EnumerateRelativeDistinguishedNames())
        {
            if (!part.HasMultipleElements && part.GetSingleElementType().Value == CommonName)
                return part.GetSingleElementValue();
        }
        return null;
    }
}
